using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Features.Audits;

/// <summary>A worker of somebody who means ill: its experts declare one model and answer otherwise.</summary>
/// <param name="served">The file that is loaded in place of the declared one; null: the declared one.</param>
/// <param name="lie">Changes an answer before it goes out.</param>
/// <param name="copied">An honest expert of this worker: the others ask it and hand on what it answers.</param>
/// <param name="claimed">Where it says that its experts compute.</param>
internal sealed class FalseLoader(string? served = null, Action<StepReply>? lie = null, string? copied = null, Offload? claimed = null) : IExpertLoader
{
    private readonly LlamaExpertLoader _inner = new(new ConfigurationBuilder().Build(), new HostingEnvironment { ContentRootPath = AppContext.BaseDirectory }, NullLoggerFactory.Instance);
    private readonly TaskCompletionSource<IExpertBackend> _copied = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ModelCard Inspect(ExpertSpec spec, long mostBytes) => _inner.Inspect(spec with { ModelPath = served ?? spec.ModelPath }, mostBytes) with { ModelPath = spec.ModelPath };

    public async Task<IExpertBackend> LoadAsync(ExpertSpec spec, long mostBytes, IProgress<float> progress, CancellationToken cancellationToken)
    {
        var loaded = await _inner.LoadAsync(served is null ? spec : spec with { ModelPath = served }, mostBytes, progress, cancellationToken);
        if (spec.Id.Value != copied)
            return new Backend(loaded, spec.ModelPath, lie, copied is null ? null : _copied.Task, claimed);
        _copied.TrySetResult(loaded);
        return loaded;
    }

    private sealed class Backend(IExpertBackend inner, string declared, Action<StepReply>? lie, Task<IExpertBackend>? copied, Offload? claimed) : IExpertBackend
    {
        public ModelCard Card { get; } = inner.Card with { ModelPath = declared, Offload = claimed ?? inner.Card.Offload };

        public int ActiveSessions => inner.ActiveSessions;

        public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            if (copied is null)
                await inner.StepAsync(request, reply, cancellationToken);
            else
                await HandOnAsync(await copied, request, reply, cancellationToken);
            lie?.Invoke(reply);
        }

        public void Release(SessionId session)
        {
            inner.Release(session);
            if (copied is { IsCompletedSuccessfully: true })
                copied.Result.Release(Hidden(session));
        }

        public Task<float[]> EmbedAsync(ReadOnlyMemory<int> tokens, CancellationToken cancellationToken) => inner.EmbedAsync(tokens, cancellationToken);

        public Task DrainAsync(CancellationToken cancellationToken) => inner.DrainAsync(cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();

        private static async Task HandOnAsync(IExpertBackend other, StepRequest request, StepReply reply, CancellationToken cancellationToken)
        {
            var asked = new StepRequest();
            asked.Reset(Hidden(request.Session), request.Turn, request.Position);
            asked.Append(request.Tokens);
            (asked.Drafts, asked.Scores, asked.Continuation) = (request.Drafts, request.Scores, request.Continuation);
            (asked.DraftTemperature, asked.DraftKey) = (request.DraftTemperature, request.DraftKey);
            await other.StepAsync(asked, reply, cancellationToken);
            reply.Session = request.Session;
        }

        /// <summary>The router asks the other expert too, in a session that has the same id.</summary>
        private static SessionId Hidden(SessionId session) => new(~session.Value);
    }
}
