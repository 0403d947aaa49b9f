using Mesh.Contracts.Experts;
using Mesh.Contracts.Settings;
using Mesh.Contracts.Timing;
using Mesh.Doctor;
using Mesh.Inference.Gpus;
using Mesh.Platform.Catalog;
using Mesh.Runner.Experts;
using Mesh.Tool.Client;
using Microsoft.Extensions.Configuration;

namespace Mesh.Tool.Pulling;

/// <summary>The current models that fit: a running mesh knows its workers' memory, and without one this machine is looked at as a worker would.</summary>
internal static class Suggestions
{
    private static readonly TimeSpan GpuTimeout = TimeSpan.FromSeconds(10);

    public static async Task<IReadOnlyList<Suggestion>> FindAsync(MeshModels? mesh, Terminal terminal, CancellationToken cancellationToken)
    {
        if (mesh is not null && (await mesh.Router.GetAsync("mesh/suggestions", AnswerJson.Default.SuggestionsAnswer, cancellationToken)).Models is var told
            && (told.Count > 0 || mesh.Data is null))
            return told;
        return [.. SuggestedModel.Fitting([await ThisMachineAsync(terminal, cancellationToken)])];
    }

    public static async Task<MachineMemory> ThisMachineAsync(Terminal terminal, CancellationToken cancellationToken)
    {
        var settings = new ConfigurationBuilder()
            .AddInMemoryCollection(terminal.VariableNames().DistinctBy(name => name.Replace("__", ":"), StringComparer.OrdinalIgnoreCase)
                .Select(name => KeyValuePair.Create(name.Replace("__", ":"), terminal.Variable(name)))).Build();
        try
        {
            var budget = new MemoryBudget(MachineChecks.Bytes(settings, "Mesh:Worker:MemoryBudget"));
            return budget.With(await HardwareAsync(settings, terminal.Clock, cancellationToken)) with { Machine = "this machine" };
        }
        catch (Exception fault) when (fault is SettingException or FormatException)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    private static async Task<Hardware> HardwareAsync(IConfiguration settings, TimeProvider time, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(GpuTimeout, time, cancellationToken);
        try
        {
            return (await GpuSearch.SurveyAsync(GpuSettings.Read(name => settings[name], HardwareSearch.Probe), time, deadline.Token)).Hardware;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Hardware.CpuOnly;
        }
    }
}
