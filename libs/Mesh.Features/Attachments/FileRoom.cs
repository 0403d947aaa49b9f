using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Pools;
using Mesh.Serving.Requests;
using Mesh.Templates;

namespace Mesh.Features.Attachments;

/// <summary>The tokens that a model's context has for a request's files.</summary>
internal sealed class FileRoom
{
    private const int TurnMarkup = 16, UsualAnswer = 2048, MaxCharactersPerToken = 16;

    private readonly ITokenizer? _tokenizer;

    private FileRoom(ITokenizer? tokenizer) => _tokenizer = tokenizer;

    public int Tokens { get; private set; }

    /// <summary>Loads no model. It ignores the answer's limit, which a count of tokens does not know.</summary>
    /// <param name="turns">Without their files.</param>
    /// <param name="question">The index of the user's last turn.</param>
    /// <returns>Null: another server does not tell its context.</returns>
    public static async Task<FileRoom?> OfAsync(
        AnswerRequest request, IReadOnlyList<ChatTurn> turns, int question, ModelDirectory models, CancellationToken cancellationToken)
    {
        var (name, own) = (request.Settings.Model, request.Settings.Ensemble);
        var needs = new ModelNeeds(ModelUse.Inspect, own?.Experts) { Requester = request.Requester, OwnMachines = own is { OwnMachines: true } };
        using var model = await models.LeaseAsync(models.ConsensusOf(name)?.Members[0].Model ?? name, needs, cancellationToken);
        if (ContextWindow.Of(model.Cards) is not (> 0 and var window))
            return null;
        var room = new FileRoom(model.Tokenizer);
        var imageTokens = model.Cards.Min(card => card.Projector?.ImageTokens) ?? (model.Tokenizer is null ? ImageTokenLimits.Cpu : 0);
        var free = window - Math.Clamp(UsualAnswer, window / 8, window / 4)
            - (request.Settings.Form.Tools?.Tools.Sum(tool => room.Count(tool.Definition)) ?? 0);
        // The mesh's own tools add their definitions and results later.
        if (request.Hosted is { HasWork: true })
            free -= window / 4;
        room.Tokens = Math.Max(window / 16, free - SizeOf(turns));
        // Old turns give way, but not for more than half of the context.
        if (request.Input is AnswerInput.Chat { Truncates: true } && room.Tokens < window / 2)
            room.Tokens = Math.Clamp(free - SizeOf([.. turns.Where((turn, i) => i >= question || turn.Role == "system")]), room.Tokens, window / 2);
        return room;

        int SizeOf(IReadOnlyList<ChatTurn> some) => TagDefaults.Turns(some, model).Sum(turn =>
            TurnMarkup + room.Count(turn.Content) + turn.Calls.Sum(call => room.Count(call.Arguments)) + turn.Images.Count * imageTokens);
    }

    /// <summary>Whether a text is so long that counting its tokens is a waste.</summary>
    public bool IsFarTooLong(string text) => text.Length / MaxCharactersPerToken > Tokens;

    /// <summary>For another server it is an estimate, in which each digit and sign is a token, as in tables and code.</summary>
    public int Count(string text) => _tokenizer?.Encode(text).Length
        ?? (Encoding.UTF8.GetByteCount(text) + 2 * text.Count(letter => char.IsAscii(letter) && !char.IsAsciiLetter(letter) && letter != ' ')) / 3;
}
