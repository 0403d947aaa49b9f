using Mesh.Contracts.Experts;
using Mesh.Contracts.Settings;
using Mesh.Contracts.Timing;
using Mesh.Hub.Progress;
using Mesh.Inference.Gpus;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Configuration;

namespace Mesh.Doctor;

/// <summary>Drivers, GPUs and the backend that a worker would choose. The CPU always remains, so only a wrong setting is an error.</summary>
internal static class GpuCheck
{
    /// <summary>A worker waits for minutes; a person should not.</summary>
    private static readonly TimeSpan SurveyTimeout = TimeSpan.FromSeconds(20);

    /// <exception cref="SettingException">The mode or the budget is wrong.</exception>
    public static async Task<Finding[]> RunAsync(IConfiguration settings, TimeProvider time, CancellationToken cancellationToken)
    {
        _ = MachineChecks.Bytes(settings, "Mesh:Inference:GpuBudget");
        using var deadline = new Deadline(SurveyTimeout, time, cancellationToken);
        try
        {
            var gpu = GpuSettings.Read(name => settings[name], HardwareSearch.Probe);
            var survey = await GpuSearch.SurveyAsync(gpu, time, deadline.Token);
            return [.. Describe(survey), .. gpu.Mode is GpuSettings.Auto or GpuDriver.Vulkan && survey.Hardware.Backend != GpuDriver.Cuda ? RenderNodes("/dev/dri") : []];
        }
        catch (FormatException fault)
        {
            throw new SettingException(fault.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return [Finding.Warning("gpu", $"The GPU did not answer within {SurveyTimeout.TotalSeconds} s.", "Try again, update its driver, or set Mesh__Gpu=off.")];
        }
    }

    public static Finding[] Describe(GpuSurvey survey)
    {
        var faults = survey.Obstacles.Where(obstacle => !obstacle.IsAbsence).GroupBy(obstacle => obstacle.Reason, obstacle => obstacle.Backend).ToArray();
        return
        [
            .. survey.Backend is null ? [OnCpu(survey, hasFaults: faults.Length > 0)] : survey.Hardware.Gpus.Select(gpu => OnGpu(survey, gpu)),
            .. survey.Drivers.Where(driver => driver.Fault is null).Select(driver => Finding.Ok("driver", Describe(driver))),
            .. faults.Select(fault => PassedOver(survey, [.. fault], fault.Key)),
        ];
    }

    /// <summary>On Linux, Vulkan reaches an AMD or Intel GPU through these files. It does not show one that it cannot open.</summary>
    public static IEnumerable<Finding> RenderNodes(string folder) =>
        from node in Directory.Exists(folder) ? Directory.GetFileSystemEntries(folder, "renderD*", new EnumerationOptions()) : []
        where IsDenied(node)
        orderby node
        select Finding.Warning("gpu", $"This user may not open {node}, so Vulkan does not see that GPU.", "Run `sudo usermod -aG render $USER` and restart the machine.");

    private static bool IsDenied(string node)
    {
        try
        {
            File.OpenHandle(node, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite).Dispose();
            return false;
        }
        catch (Exception fault) when (fault is UnauthorizedAccessException or IOException)
        {
            return fault is UnauthorizedAccessException;
        }
    }

    private static Finding OnGpu(GpuSurvey survey, Gpu gpu)
    {
        var found = $"{gpu.Description} with {survey.Backend}: {Sizes.Of(gpu.TotalBytes)}{(gpu.SharesMemory ? " shared with the system" : "")}, "
            + $"{Sizes.Of(gpu.BudgetBytes)} for models.";
        var advice = gpu.SharesMemory && survey.Advice is { } said ? $" {said}" : "";
        return Finding.Ok("gpu", $"{found}{(survey.NeedsDownload ? " Its libraries are downloaded and tried at the first start." : "")}{advice}");
    }

    /// <param name="hasFaults">They get lines of their own.</param>
    private static Finding OnCpu(GpuSurvey survey, bool hasFaults) =>
        hasFaults ? Finding.Warning("gpu", "Models run on the CPU, because no GPU backend works.", "Fix one of the backends below, or set Mesh__Gpu=off.")
        : survey.IsMissed ? Finding.Warning("gpu", $"Models run on the CPU. {survey.Reason}", "Install the GPU's driver, or set Mesh__Gpu to auto or off.")
        : Finding.Ok("gpu", $"Models run on the CPU. {survey.Reason}");

    /// <summary>A reason's first sentence says what is wrong, and the rest what to do. One version of CUDA is as good as the other.</summary>
    private static Finding PassedOver(GpuSurvey survey, string[] backends, string reason)
    {
        var subject = $"{string.Join(" and ", backends)} cannot be used.";
        var sentences = reason.Split(". ", 2);
        return survey.Hardware.Backend == GpuDriver.Cuda ? Finding.Ok("backend", $"{subject} {sentences[0].TrimEnd('.')}.")
            : Finding.Warning("backend", $"{subject} {sentences[0].TrimEnd('.')}.", sentences.ElementAtOrDefault(1) ?? "To skip it, choose another backend with Mesh__Gpu.");
    }

    private static string Describe(GpuDriver driver)
    {
        var devices = driver.Devices.Select(device => $"{device.Name} ({device.Kind.ToString().ToLowerInvariant()}, {Sizes.Of(device.TotalBytes)})").DefaultIfEmpty("no device");
        var runtimes = driver.Runtimes.Count == 0 ? "no runtime" : $"runtime {string.Join(" and ", driver.Runtimes.Select(runtime => runtime.Major))}";
        return $"{(driver.Api == GpuDriver.Cuda ? $"NVIDIA, for CUDA {driver.Version}, with {runtimes}" : $"Vulkan {driver.Version}")}: {string.Join(", ", devices)}";
    }
}
