using Mesh.Contracts.Servers;

namespace Mesh.Servers.Fields;

/// <summary>Refuses an answer which shows that the server has ignored a field. That depends on its version and settings, which it does not tell.</summary>
internal sealed class IgnoredFields(ServerRequest request, Refusals refuse)
{
    private bool _hasText, _hasValue, _hasCall;

    public void Check(ServerEvent piece)
    {
        _hasCall |= piece.Kind == ServerEventKind.Call;
        refuse.If(piece is { Kind: ServerEventKind.End, IsCut: false } && request.MustCall && !_hasCall, "tool_choice", "force a call", "Set it to 'auto'");
        if (!_hasText && request is { Continues: true, Messages: [.., { Texts: [.., { Length: > 0 } begun] }] })
            refuse.ContinuingIf(
                piece.Kind == ServerEventKind.Reasoning || (piece.Text.Length > begun.Length && piece.Text.StartsWith(begun, StringComparison.Ordinal)), "this model's text");
        if (piece.Kind != ServerEventKind.Text)
            return;
        refuse.If(!_hasText && request.LogProbabilities is not null && piece.Tokens is null, "logprobs");
        _hasText = true;
        if (!_hasValue && request is { Schema: not null, Tools: [] } && piece.Text.AsSpan().TrimStart() is [var first, ..])
        {
            refuse.If(!"{[\"-0123456789tfn".Contains(first), Refusals.Schema);
            _hasValue = true;
        }
    }
}
