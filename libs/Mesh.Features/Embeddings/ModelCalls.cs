using Mesh.Accounts.Limits;
using Mesh.Accounts.Usage;
using Mesh.Contracts.Requests;
using Mesh.Features.Requests;
using Mesh.Features.Requests.Running;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Metering;
using Mesh.Serving.Requests;

namespace Mesh.Features.Embeddings;

/// <summary>Runs the requests that use a model but ask for no text. They get the same record, budget and place on the map as answers.</summary>
public sealed class ModelCalls(
    ModelDirectory models, ExpertDirectory experts, RequestRecorder recorder, Budgets budgets, LiveRequests live, DoorUsage doors)
{
    /// <summary>Embeds or ranks. The request holds its key's whole budget until its texts are tokenized.</summary>
    /// <param name="work">Gives its result, and the tokens that the model has read.</param>
    /// <returns>With them, the token that a halt cancels.</returns>
    public async Task<(T Result, int Tokens, CancellationToken Halted)> ReadAsync<T>(
        RequestOrigin origin, string name, ModelNeeds needs, Func<ModelLease, CancellationToken, Task<(T, int)>> work, CancellationToken aborted)
    {
        var recording = recorder.Begin(origin, name, needs.KeepAlive);
        var tally = new EmbeddingTally(recording, Charge.NameOf(name, experts), origin.BodyBytes / AnswerTally.BytesPerToken);
        var charge = Charge.Of(origin.Identity, tally.Read);
        tally.OnKnown = tokens =>
        {
            budgets.RequireRoom(charge, tokens);
            budgets.Shrink(charge, tokens);
        };
        (T Result, int Tokens, CancellationToken Halted) done = default;
        try
        {
            await recorder.RunAsync(recording, async token =>
            {
                await budgets.AdmitAsync(charge, long.MaxValue, Admission.Any, recording, null, token);
                using var model = await models.LeaseAsync(name, needs with { Meter = tally }, token);
                using var entry = live.Begin(origin.Machine);
                model.OnAsked = entry.Add;
                (done.Result, done.Tokens) = await work(model, token);
                // A lease has that token only once it has had a place in the queue.
                done.Halted = model.Halted;
            }, aborted);
        }
        catch (ApiException)
        {
            tally.HasFailed = true;
            throw;
        }
        finally
        {
            await budgets.EndAsync(charge);
        }
        doors.Count(origin.Machine, done.Tokens);
        return done;
    }

    /// <summary>Loads a model. That costs no tokens, but needs some to be left.</summary>
    /// <param name="require">Refuses a model that lacks what the request demands.</param>
    public Task LoadAsync(
        RequestOrigin origin, string name, ModelNeeds needs, Func<IRequestMeter, CancellationToken, Task> require, CancellationToken aborted)
    {
        var recording = recorder.Begin(origin, name, needs.KeepAlive);
        return recorder.RunAsync(recording, async token =>
        {
            await budgets.RequireAsync(origin.Identity, token);
            await require(recording, token);
            using var lease = await models.LeaseAsync(name, needs with { Meter = recording }, token);
            await lease.LoadAsync(0, 0, token);
        }, aborted);
    }

    public async Task UnloadAsync(RequestOrigin origin, string name, CancellationToken aborted)
    {
        await budgets.RequireAsync(origin.Identity, aborted);
        await models.UnloadAsync(name, aborted);
    }
}
