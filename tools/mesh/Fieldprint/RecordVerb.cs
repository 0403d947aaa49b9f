using System.CommandLine;
using Mesh.Evaluation.Audits;
using Mesh.Inference;
using Mesh.Platform.Catalog;

namespace Mesh.Tool.Fieldprint;

/// <summary>The part of <c>mesh fieldprint calibrate</c> that runs in a process of its own, because a process computes with the kernels that it began with.</summary>
internal static class RecordVerb
{
    public static Verb Create(Terminal terminal)
    {
        var models = new Option<string>("--models") { Required = true };
        var texts = new Option<int>("--texts") { Required = true };
        var kernels = new Option<KernelSource>("--kernels");
        var output = new Option<string>("--out") { Required = true };
        var command = new Verb(
            KernelProcess.Command, "Read the calibration texts with the kernels of MESH_LLAMA_CPU.",
            "mesh fieldprint record --models models --texts 8 --out readings")
        {
            models, texts, kernels, output,
        };
        command.Hidden = true;
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            try
            {
                await KernelProcess.WriteAsync(arguments.GetValue(output)!, arguments.GetValue(models)!,
                    arguments.GetValue(texts), arguments.GetValue(kernels), cancellationToken);
                return ExitCode.Ok;
            }
            catch (Exception fault) when (fault is CatalogException or ModelLoadException)
            {
                throw new ToolException(ExitCode.Refused, fault.Message);
            }
        });
        return command;
    }
}
