using Mesh.Contracts.Settings;
using Mesh.Platform.Paths;
using Mesh.Platform.Processes;
using Microsoft.Extensions.Configuration;

namespace Mesh.Doctor;

/// <summary>Looks at this machine as AppHost would find it. It downloads nothing and leaves nothing behind.</summary>
public static class Checkup
{
    public static async Task<Finding[]> RunAsync(IConfiguration settings, TimeProvider time, CancellationToken cancellationToken)
    {
        // At the same time, so that the timeouts of programs that hang do not add up.
        Task<Finding[]>[] checks =
        [
            Start("system", () => [MachineChecks.System()]),
            Start("system", () => MachineChecks.AppControl(SmartAppControl.IsOn)),
            Start("llama.cpp", () => [MachineChecks.Llama(VisualCpp.Fault)]),
            StartAsync("gpu", () => GpuCheck.RunAsync(settings, time, cancellationToken)),
            Start("memory", () => [MachineChecks.Memory(settings)]),
            Start("data", () => [FolderChecks.Data(DataOf(settings))]),
            Start("downloads", () => [FolderChecks.Downloads(settings)]),
            Start("models", () => [FolderChecks.Models(settings)]),
            StartAsync("dapr", async () => [await DaprCheck.RunAsync(settings, time)]),
            StartAsync("ports", () => PortCheck.RunAsync(settings, DataOf(settings), time, cancellationToken)),
            Start("phones", () => HouseholdChecks.Phones(settings, DataOf(settings))),
            Start("home", () => [.. HouseholdChecks.Home(DataOf(settings))]),
            Start("proxy", () => ProxyCheck.Run(settings)),
        ];
        var all = await Task.WhenAll(checks).WaitAsync(cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        return [.. all.SelectMany(findings => findings)];
    }

    private static string DataOf(IConfiguration settings) => settings[PathSettings.Data] is { Length: > 0 } given
        ? GivenPath.Here.ResolveData(given)
        : Installation.DataOf(GivenPath.Here.Checkout ?? Environment.CurrentDirectory);

    internal static Task<Finding[]> Start(string name, Func<Finding[]> check) => StartAsync(name, () => Task.FromResult(check()));

    /// <summary>One check that fails must not hide the others.</summary>
    private static async Task<Finding[]> StartAsync(string name, Func<Task<Finding[]>> check)
    {
        try
        {
            return await Task.Run(check);
        }
        catch (SettingException fault)
        {
            return [Finding.Error(name, fault.Message, "Correct the setting, or remove it.")];
        }
        catch (Exception fault)
        {
            return [Finding.Warning(name, $"The check failed: {fault.Message}", "Fix that, and run `mesh doctor` again.")];
        }
    }
}
