using System.Collections.Concurrent;
using Mesh.Contracts.Settings;
using Mesh.Hosting.Starting;

namespace Mesh.Hosting.Serve;

/// <summary>A service of <c>mesh serve</c>, in this process or in a child. It is started again, with growing pauses, whenever it ends unasked.</summary>
/// <param name="health">Answers with success once the service is up.</param>
/// <param name="run">Runs the service once, until it ends or the token stops it. Returns its exit code.</param>
internal sealed class Part(
    string name, Uri health, Func<Action<string, bool>, CancellationToken, Task<int>> run, ServeTerminal terminal, TimeProvider time)
{
    private static readonly TimeSpan HealthInterval = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _stop = new();
    private Task _life = Task.CompletedTask;
    private volatile bool _wasHealthy;

    public string Name => name;

    /// <summary>Runs it until <see cref="StopAsync"/>.</summary>
    /// <exception cref="StartException">It said that a setting is wrong, or that its data are newer than it is.</exception>
    public Task RunAsync() => _life = Task.Run(KeepRunningAsync);

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _life.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task WaitUntilHealthyAsync(HttpClient http, CancellationToken cancellationToken)
    {
        while (!_wasHealthy)
        {
            try
            {
                using var response = await http.GetAsync(health, cancellationToken);
                _wasHealthy = response.IsSuccessStatusCode;
            }
            catch (Exception fault) when (fault is HttpRequestException || (fault is OperationCanceledException && !cancellationToken.IsCancellationRequested))
            {
                // It does not listen yet.
            }
            if (!_wasHealthy)
                await Task.Delay(HealthInterval, time, cancellationToken);
        }
    }

    private async Task KeepRunningAsync()
    {
        for (var crashes = new Crashes(); !_stop.IsCancellationRequested;)
        {
            var (began, faults) = (time.GetTimestamp(), new ConcurrentQueue<string>());
            var code = await RunOnceAsync((line, isError) =>
            {
                if (isError && line.StartsWith(SettingException.LinePrefix, StringComparison.Ordinal))
                    faults.Enqueue(line[SettingException.LinePrefix.Length..]);
                terminal.Show(name, line, isError);
            });
            if (_stop.IsCancellationRequested)
                return;
            if (Crashes.IsFinal(code))
                throw new StartException(faults.IsEmpty ? $"A setting of {name} is invalid. Run with --verbose to see its log." : string.Join(Environment.NewLine, faults));
            var pause = crashes.Add(time.GetElapsedTime(began), _wasHealthy);
            var end = code is > 128 or < 0 ? "crashed or was killed" : $"exited with code {code}";
            terminal.Say(name, FormattableString.Invariant($"{end}; restarting in {pause.TotalSeconds:0.##} s"));
            await Task.Delay(pause, time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>A defect of one service must not end the others in this process.</summary>
    private async Task<int> RunOnceAsync(Action<string, bool> output)
    {
        try
        {
            return await run(output, _stop.Token);
        }
        catch (Exception fault)
        {
            foreach (var line in $"Unhandled exception. {fault}".Split(Environment.NewLine))
                output(line, true);
            return 1;
        }
    }
}
