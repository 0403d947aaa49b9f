using System.Text;
using Mesh.Contracts.Servers;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Serving.Answers;

/// <summary>What a source adds to a choice: a token by its id, or else a piece of text, of reasoning or of a call.</summary>
/// <param name="Text">UTF-8. Null for a token with an id, which the choice spells and sorts itself.</param>
/// <param name="Listed">What log-probabilities list for a piece without an id.</param>
internal readonly record struct AnswerPiece(TokenEvent Event, ServerEventKind Kind = default, byte[]? Text = null, ServerToken? Listed = null)
{
    public const int NoId = -1;

    public static AnswerPiece Of(ServerEventKind kind, string text, TokenTrace? trace, ServerToken? listed = null)
    {
        var (bytes, finish) = (Encoding.UTF8.GetBytes(text), kind == ServerEventKind.End ? FinishReason.Stop : FinishReason.None);
        listed ??= new(bytes, float.NaN);
        return new(new(NoId, listed.LogProbability, finish, Trace: trace), kind, bytes, listed);
    }
}
