using System.Runtime.InteropServices;
using Mesh.Contracts.Experts;
using Mesh.Inference.Native;

namespace Mesh.Inference.Gpus;

/// <summary>Chooses the backend of this machine: Metal on Apple Silicon, else CUDA where driver and runtime fit, else Vulkan, else the CPU.</summary>
public sealed class GpuSearch
{
    private static readonly string Platform =
        $"{(OperatingSystem.IsWindows() ? "win" : OperatingSystem.IsMacOS() ? "osx" : "linux")}-{RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant()}";

    private readonly GpuSettings _settings;
    private readonly TimeProvider _time;
    private readonly CancellationToken _cancellationToken;
    private readonly string? _own = NativeFolder.TryFind(), _visible = Environment.GetEnvironmentVariable(GpuBackend.VisibleVariable);
    private readonly List<GpuObstacle> _obstacles = [];
    private List<GpuDriver> _drivers = [];
    private LlamaBuild? _build;

    private GpuSearch(GpuSettings settings, TimeProvider time, CancellationToken cancellationToken) => (_settings, _time, _cancellationToken) = (settings, time, cancellationToken);

    /// <summary>Finds what <see cref="UseAsync"/> would choose. It downloads nothing and leaves this process as it is.</summary>
    public static Task<GpuSurvey> SurveyAsync(GpuSettings settings, TimeProvider time, CancellationToken cancellationToken) =>
        new GpuSearch(settings, time, cancellationToken).RunAsync(downloads: false, null);

    /// <summary>Chooses the backend, downloads its libraries if need be, and has this process compute with it. Call it once, before llama.cpp is used.</summary>
    /// <returns>The CPU and the reason, whatever goes wrong.</returns>
    public static async Task<GpuSurvey> UseAsync(GpuSettings settings, IProgress<GpuDownload>? progress, TimeProvider time, CancellationToken cancellationToken)
    {
        var search = new GpuSearch(settings, time, cancellationToken);
        var survey = await search.RunAsync(downloads: true, progress);
        if (search._build is { } build && LlamaLibrary.TryChoose(build))
        {
            GpuDevices.AreTried = true;
            return survey;
        }
        if (survey.Reason is null)
            survey = search.OnCpu("This process had loaded another build of llama.cpp before.", isMissed: true);
        if (search._own is { } own)
            LlamaLibrary.TryChoose(LlamaBuild.ForCpu(own));
        GpuDevices.TurnOff(survey.Reason!, survey.IsMissed);
        return survey;
    }

    private async Task<GpuSurvey> RunAsync(bool downloads, IProgress<GpuDownload>? progress)
    {
        if (_settings.Mode == GpuSettings.Off)
            return OnCpu("The GPU is turned off by Mesh__Gpu or MeshGpu.", isMissed: false);
        try
        {
            if (await (OperatingSystem.IsMacOS() || NativeFolder.IsNamed ? TryOwnAsync() : TryBackendsAsync(downloads, progress)) is { } found)
                return found;
        }
        catch (Exception fault) when (!_cancellationToken.IsCancellationRequested)
        {
            return OnCpu($"The search for GPUs failed: {fault.Message}", isMissed: true);
        }
        var faults = _obstacles.Where(obstacle => !obstacle.IsAbsence).ToArray();
        var told = (faults.Length > 0 ? faults : [.. _obstacles]).DistinctBy(obstacle => obstacle.LacksRuntime ? "" : obstacle.Reason).ToArray();
        var reason = string.Join(' ', told.Select(obstacle => faults.Length > 0 && told.Length > 1 ? $"{obstacle.Backend}: {obstacle.Reason}" : obstacle.Reason));
        return OnCpu(reason.Length > 0 ? reason : $"There is no {_settings.Mode} backend for {Platform}.", faults.Length > 0 || _settings.Mode != GpuSettings.Auto);
    }

    /// <summary>Metal comes with the program, and a build that the user names is never replaced.</summary>
    private async Task<GpuSurvey?> TryOwnAsync()
    {
        var builds = _own is null ? [] : LlamaBuild.ForGpus(_own).ToArray();
        if (builds.Length == 0)
            _obstacles.Add(new("cpu", $"The llama.cpp libraries {(NativeFolder.IsNamed ? "of MESH_LLAMA_DIR" : $"for {Platform}")} have no GPU support.", IsAbsence: true));
        foreach (var build in builds.Where(build => _settings.Mode == GpuSettings.Auto || _settings.Mode.StartsWith(build.Backend!, StringComparison.Ordinal)))
            if (await TryAsync(build.Backend!, build) is { } found)
                return found;
        return null;
    }

    private async Task<GpuSurvey?> TryBackendsAsync(bool downloads, IProgress<GpuDownload>? progress)
    {
        var backends = GpuBackend.All.Where(backend => _settings.Allows(backend.Name)).ToArray();
        var cache = new LibraryCache(_settings, Platform, _time);
        _drivers = await GpuProbe.DriversAsync(_settings.Probe, [.. backends.Select(backend => backend.Api).Distinct()], _time, _cancellationToken);
        foreach (var backend in backends)
        {
            var driver = _drivers.Find(driver => driver.Api == backend.Api);
            if (backend.ObstacleIn(driver, _visible) is { } obstacle)
            {
                _obstacles.Add(obstacle.IsAbsence && _obstacles.Any(earlier => earlier.LacksRuntime) ? GpuBackend.VulkanInstead : obstacle);
                continue;
            }
            var build = backend.BuildIn(_own, driver!) ?? backend.BuildIn(cache.Find(backend), driver!);
            if (build is null && !cache.CanFetch(backend))
                _obstacles.Add(new(backend.Name, $"There is no build of llama.cpp with {backend.Api} for {Platform}. Set MESH_LLAMA_DIR to one of your own."));
            else if (build is null && !downloads)
                return On(backend.Name, backend.Api, backend.DevicesOf(driver!, _visible).Select(Describe)) with { NeedsDownload = true };
            else if ((build ?? await FetchAsync(cache, backend, driver!, progress)) is { } ready && await TryAsync(backend.Name, ready) is { } found)
                return found;
        }
        return null;

        static Gpu Describe(DriverDevice device, int index) => new($"GPU{index}", device.Name, device.TotalBytes, 0, device.Kind == DeviceKind.Integrated);
    }

    private async Task<LlamaBuild?> FetchAsync(LibraryCache cache, GpuBackend backend, GpuDriver driver, IProgress<GpuDownload>? progress)
    {
        try
        {
            var folder = await cache.FetchAsync(backend, progress, _cancellationToken);
            return backend.BuildIn(folder, driver) ?? throw new IOException($"The folder '{folder}' lacks the library. Delete it.");
        }
        catch (IOException fault)
        {
            _obstacles.Add(new(backend.Name, $"The download of llama.cpp for {backend.Name} failed: {fault.Message.TrimEnd('.')}. The next start tries again."));
            return backend.BuildIn(cache.FindEarlier(backend), driver);
        }
    }

    private async Task<GpuSurvey?> TryAsync(string backend, LlamaBuild build)
    {
        var trial = await GpuProbe.TryAsync(_settings.Probe, build, _time, _cancellationToken);
        if (trial.Fault is not null)
        {
            _obstacles.Add(new(backend, trial.Fault));
            return null;
        }
        _build = build;
        return On(backend, build.Backend!, trial.Gpus);
    }

    private GpuSurvey On(string backend, string api, IEnumerable<Gpu> gpus) =>
        new(new(api, [.. gpus.Select(gpu => gpu with { BudgetBytes = GpuDevice.BudgetOf(gpu.TotalBytes, _settings.Budget) })]), backend, _drivers, _obstacles);

    private GpuSurvey OnCpu(string reason, bool isMissed) => new(Hardware.CpuOnly, null, _drivers, _obstacles) { Reason = reason, IsMissed = isMissed };
}
