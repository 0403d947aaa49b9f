using System.CommandLine;
using Mesh.Hosting.Background;
using Mesh.Hosting.Serve;
using Mesh.Inference.Gpus;
using Mesh.Inference.Images;
using Mesh.Platform.Network;
using Mesh.Tool;
using Mesh.Tool.Models;
using Mesh.Tool.Serve;
using Mesh.Tool.Startup;
using Router.Api;

if (args is not [GpuProbe.Command or EncoderProgram.Command or RouterProgram.TrialCommand or RouterProgram.ConvertCommand
    or RouterProgram.ExtractCommand or WorkerProcess.Command, ..])
    StandardStreams.Guard();

// This program is also each of its own child processes. They and `mesh serve` start sooner without the parser of all commands.
return await (args switch
{
    [GpuProbe.Command, .. var words] => ProbeGpu(words),
    [RouterProgram.ConvertCommand, var pixels] => ConvertImage(pixels),
    [RouterProgram.ExtractCommand] => ExtractText(),
    [EncoderProgram.Command] => EncodeImages(),
    [RouterProgram.TrialCommand, var file] => TryTokenizer(file),
    [WorkerProcess.Command] => ServePrograms.RunChildAsync(),
    [ServeVerb.Name, .. var words] => ServeAsync(words),
    [BackgroundMesh.Command, var data] => ServeInBackgroundAsync(data),
    [ListVerb.Name or ListVerb.Alias] when TryList() => Task.FromResult(StandardStreams.CheckOutput(ExitCode.Ok)),
    _ => RunCommandAsync(args),
});

// Each in a method of its own, so that only its assemblies are loaded.
static Task<int> ProbeGpu(string[] words) => Task.FromResult(GpuProbe.Run(words));

static Task<int> EncodeImages() => Task.FromResult(EncoderProgram.Run());

static Task<int> ConvertImage(string pixels) => Task.FromResult(RouterProgram.ConvertImage(pixels));

static Task<int> ExtractText() => Task.FromResult(RouterProgram.ExtractText());

static Task<int> TryTokenizer(string file) => Task.FromResult(RouterProgram.TryTokenizer(file));

static bool TryList() => QuickList.TryPrint(Environment.GetEnvironmentVariable, Console.Out);

static Task<int> ServeAsync(string[] words)
{
    MeshProxy.Install();
    return ServeVerb.RunAsync(words);
}

static Task<int> ServeInBackgroundAsync(string data)
{
    BackgroundLog.Begin(data, TimeProvider.System);
    Environment.SetEnvironmentVariable("MESH_SERVICE", "1");   // keeps the sign-in link out of that log
    return ServeAsync([]);
}

static async Task<int> RunCommandAsync(string[] args)
{
    MeshProxy.Install();
    try
    {
        var code = await MeshCommand.RunAsync(args, Terminal.System, new InvocationConfiguration { EnableDefaultExceptionHandler = false });
        return StandardStreams.CheckOutput(code);
    }
    catch (Exception fault)
    {
        return Faults.ReportUnexpected(Terminal.System.Error, fault);
    }
}
