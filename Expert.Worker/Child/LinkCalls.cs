using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using Expert.Worker.Actors;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Runner.Experts;

namespace Expert.Worker.Child;

/// <summary>Answers the calls on a <see cref="RunnerLink"/> as a worker's actors would: by the method's name, one at a time for each replica.</summary>
internal sealed class LinkCalls(IServiceProvider services, OwnProfile profile, EarlyLoad early, HubModels hub)
{
    private readonly ConcurrentDictionary<string, Actor> _actors = [];

    /// <returns>What has failed, or else the result as JSON.</returns>
    public async Task<(string Fault, byte[] Answer)> AnswerAsync(string line, byte[] body, CancellationToken cancellationToken)
    {
        try
        {
            var result = line.Split(' ') switch
            {
                [WorkerActorContract.Profile, ..] => await profile.ReadAsync(),
                [WorkerActorContract.Follow, ..] =>
                    await profile.FollowAsync(JsonSerializer.Deserialize<NewsQuery>(body, RunnerJson.Default.Options)!, cancellationToken),
                [var name, var id, var type] when typeof(ExpertHandler).GetMethod(name) is { } method =>
                    await CallAsync(new(ExpertId.Parse(id), type), method, body, cancellationToken),
                _ => throw new ArgumentException("The runner has no such method."),
            };
            return ("", JsonSerializer.SerializeToUtf8Bytes(result, RunnerJson.Default.Options));
        }
        catch (Exception fault)
        {
            return (fault.Message, []);
        }
    }

    private async Task<object?> CallAsync(ExpertOwners.Owner owner, MethodInfo method, byte[] body, CancellationToken cancellationToken)
    {
        object?[] arguments = [.. method.GetParameters().Select(one => JsonSerializer.Deserialize(body, one.ParameterType, RunnerJson.Default.Options))];
        // No specification outlives the child. So a model that needs no download counts as known, and is listed in a halted mesh too.
        var known = arguments is [ExpertSpec spec] && !NeedsDownload(spec) ? spec : null;
        var actor = _actors.GetOrAdd($"{owner.Expert} {owner.ActorType}", _ => new());
        await actor.Turn.WaitAsync(cancellationToken);
        try
        {
            if (actor.Handler?.Spec is null)
                actor.Handler = ExpertHandler.Create(services, owner, known, _ => Task.CompletedTask);
            await early.OnCallAsync(owner.Expert, method.Name);
            var call = (Task)method.Invoke(actor.Handler, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;
            await call;
            return method.ReturnType.GetProperty(nameof(Task<>.Result))?.GetValue(call);
        }
        finally
        {
            actor.Turn.Release();
        }
    }

    private bool NeedsDownload(ExpertSpec spec) => HubModels.IsNamed(spec) && !hub.Has(spec);

    private sealed class Actor
    {
        public SemaphoreSlim Turn { get; } = new(1);

        public ExpertHandler? Handler { get; set; }
    }
}
