using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;

namespace Router.Api.Tests.Workers.Streaming;

/// <summary>The second expert of a <see cref="WatchedAnswer"/> reads so many tokens before the prompt. With 0 all read the same.</summary>
internal sealed class OwnMarkups(GenerationRequest request, int tokens) : IOwnPrompts
{
    public OwnPrompt? Of(ExpertPeer expert) => tokens > 0 && expert.Id.Value == "e2"
        ? new((int[])[.. Enumerable.Repeat(100, tokens), .. request.Prompt.Span], Ends: [], request.EndTokens.First())
        : null;
}
