namespace Aspire.Hosting.MeshModels;

/// <summary>Follows one model during one run of its router, and pulls it.</summary>
/// <param name="stopping">Ends that run.</param>
internal sealed class ModelWatch(MeshModelResource model, ModelReport report, TimeProvider time, CancellationToken stopping)
{
    /// <summary>A first start may download the mesh itself.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan BusyPollInterval = TimeSpan.FromMilliseconds(250), IdlePollInterval = TimeSpan.FromSeconds(2);

    private readonly RouterClient _router = new(model.Router, time);

    /// <summary>A poll and a pull take turns, or they would show their states in alternation.</summary>
    private readonly SemaphoreSlim _turn = new(1);

    private string? _pullFailure;
    private bool? _isEnsemble;

    /// <summary>Until the run ends. Nothing is shown after it has returned.</summary>
    /// <param name="pulls">Whether a model that the mesh lacks is pulled at first.</param>
    public async Task RunAsync(bool pulls)
    {
        try
        {
            await report.ShowAsync(ModelState.Starting);
            // Without a header, the last run may have ended during the download.
            if (await WaitForListAsync() is null or { State: "refused" } or { Model: null } && pulls)
                await PullAsync(updates: false, stopping);
            while (true)
            {
                var state = await PollAsync();
                await Task.Delay(state == ModelState.Running || state.IsFault ? IdlePollInterval : BusyPollInterval, time, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // A pull by command may still be ending.
            await _turn.WaitAsync(CancellationToken.None);
        }
    }

    /// <returns>The cause of a failure; null if there was none.</returns>
    public async Task<string?> PullAsync(bool updates, CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stopping);
        await _turn.WaitAsync(either.Token);
        try
        {
            if (model.FilePath is { } path && !report.IsRunning && (await _router.FindAsync([model.Model], either.Token)).Experts is [])
                throw new RouterException(File.Exists(path) ? $"Restart the mesh, so that it reads '{path}'." : $"The file '{path}' does not exist.");
            await _router.WaitForLeaseAsync(either.Token);
            await _router.PullAsync(model.Model, updates, report.ShowAsync, either.Token);
            return _pullFailure = null;
        }
        catch (RouterException fault)
        {
            if (report.IsRunning)
                report.SayUpdateFailed(fault.Message);
            else
                await report.ShowAsync(ModelState.Failed(_pullFailure = fault.Message));
            return fault.Message;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <returns>The model's expert; null if the mesh has none.</returns>
    private async Task<Expert?> WaitForListAsync()
    {
        for (var began = time.GetTimestamp(); ; await Task.Delay(report.HasFault ? IdlePollInterval : BusyPollInterval, time, stopping))
        {
            var fault = new RouterException("The mesh has not read its list of models. Its log says why.");
            try
            {
                if (await _router.FindAsync([model.Model], stopping) is { Complete: true } list)
                    return list.Experts.FirstOrDefault();
            }
            catch (RouterException failed)
            {
                fault = failed;
            }
            if (fault.IsRefusal || time.GetElapsedTime(began) > StartTimeout)
                await report.ShowAsync(ModelState.Failed(fault.Message));
        }
    }

    private async Task<ModelState> PollAsync()
    {
        await _turn.WaitAsync(stopping);
        try
        {
            var (state, expert) = await ReadAsync();
            await report.ShowAsync(state, expert);
            return state;
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<(ModelState, Expert?)> ReadAsync()
    {
        try
        {
            if ((await _router.FindAsync([model.Model], stopping)).Experts is [var expert, ..])
                return (ModelState.Of(expert, report.IsRunning), expert);
            return ((_isEnsemble ??= await _router.ListsAsync(model.Model, stopping)) ? ModelState.Running
                : ModelState.Failed(_pullFailure ?? $"The mesh has no model '{model.Model}'. The command Pull adds it."), null);
        }
        catch (RouterException fault)
        {
            return (ModelState.Unavailable("Unreachable", fault.Message), null);
        }
    }
}
