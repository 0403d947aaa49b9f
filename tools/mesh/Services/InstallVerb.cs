using System.CommandLine;
using System.CommandLine.Parsing;
using System.Runtime.InteropServices;
using Mesh.Hosting.Serve.Phones;
using Mesh.Hosting.Services;
using Mesh.Joining;
using Mesh.Platform.Paths;
using Mesh.Tool.Machines;
using Mesh.Tool.Serve;

namespace Mesh.Tool.Services;

/// <summary><c>mesh service install</c>: the service runs what the same words would run in this folder, with these variables.</summary>
internal sealed class InstallVerb(Terminal terminal)
{
    private readonly Option<bool> _print = new("--print", "--dry-run") { Description = "Print the definition and install nothing.", Recursive = true };
    private readonly Option<string?> _format = new("--format") { Description = "With --print: the system to print it for. Default: this one.", Recursive = true };

    private IEnumerable<(string, string)> Variables => terminal.VariableNames().Select(name => (name, terminal.Variable(name) ?? ""));

    public Command Create()
    {
        _format.AcceptOnlyFromAmong([.. LocalService.Formats]);
        var up = new Verb("up", "Run `mesh up` with these settings. This is the default.", "mesh service install up --Mesh:Port=9000");
        var serve = new Verb(ServeVerb.Name, "Run `mesh serve` with these models and settings.", "mesh service install serve model.gguf");
        var install = new Verb("install", "Install and start the service, with this folder and the mesh's variables.", "mesh service install")
        {
            serve, up, Join(), _print, _format,
        };
        foreach (var command in new[] { install, serve, up })
        {
            command.TreatUnmatchedTokensAsErrors = false;   // settings
            command.Does(terminal, async (arguments, cancellationToken) =>
            {
                var settings = UpSettings.Read(arguments.UnmatchedTokens, install);
                var network = new ServiceNetwork(Variables.Concat(settings.Hidden), settings.Arguments, terminal.Clock);
                var verb = command == serve || (command == install && network.IsWanted) ? serve : up;
                var hasLink = await network.CheckAsync(isServe: verb == serve, isPrinted: arguments.GetValue(_print), cancellationToken);
                var code = await InstallAsync(arguments, [verb.Name, .. settings.Arguments], settings.Hidden, _ => Installation.Folder is null && verb == up
                    ? throw ToolException.Usage("A service for `mesh up` needs the installed package. Install one for `mesh serve`, or add --print to see the definition.")
                    : Task.CompletedTask, cancellationToken);
                if (hasLink && code == ExitCode.Ok)
                    terminal.Print($"The service writes the sign-in link and its QR code to the file {SignInLink.FileName} in its data folder.");
                return code;
            });
        }
        return install;
    }

    /// <summary>The invitation is used here, so the service never needs it.</summary>
    private Verb Join()
    {
        var join = new Verb("join", "Run `mesh join`. The token is used at once and is not stored.", "mesh service install join mesh-join-AQNkZXY...");
        JoinVerb.Define(join, terminal, (arguments, options, pairing, cancellationToken) =>
        {
            var given = arguments.CommandResult.Children.OfType<OptionResult>().Where(option => !option.Implicit && join.Options.Contains(option.Option));
            string[] words = [.. given.SelectMany(option => option.Tokens.Select(token => $"{option.Option.Name}={token.Value}").DefaultIfEmpty(option.Option.Name))];
            if (Array.Find(words, word => ServicePlan.IsSecret("", word)) is { } secret)
                throw ToolException.Usage($"{secret.Split('=')[0]} contains a password or key, which a service must not show. Download the model first, or set HF_TOKEN.");
            return InstallAsync(
                arguments, ["join", .. words], [], manager => pairing.IsRejoin(options) ? AdmitAsync() : manager.StopForAsync(AdmitAsync, cancellationToken), cancellationToken);

            async Task AdmitAsync() => await Admission.EnsureAsync(await pairing.PrepareAsync(options, cancellationToken), terminal.SayPlain, cancellationToken);
        });
        return join;
    }

    /// <param name="prepare">The last step before anything is changed.</param>
    private async Task<int> InstallAsync(
        ParseResult arguments, string[] command, IEnumerable<(string, string)> secrets, Func<ServiceManager, Task> prepare, CancellationToken cancellationToken)
    {
        var (isPrinted, format) = (arguments.GetValue(_print), arguments.GetValue(_format) ?? LocalService.OwnFormat);
        if (!isPrinted && format != LocalService.OwnFormat)
            throw ToolException.Usage($"This machine cannot install a service for {format}. Add --print to see the definition.");
        var program = ToolCommand.Find(AppContext.BaseDirectory)
            ?? throw ToolException.Usage("A service needs the installed `mesh` command. Run `dotnet tool install` with --global or --tool-path.");
        var plan = ServicePlan.Of(program, command, Environment.CurrentDirectory, Variables, secrets);
        var service = new LocalService(terminal.Clock, format);
        if (Array.Find([program, service.Manager.Definition], path => path.Any(char.IsControl)) is { } odd)
            throw ToolException.Usage($"A service cannot use the path '{odd}', which contains a control character.");
        var files = service.Manager.FilesOf(isPrinted ? plan.WithoutSecrets() : plan);
        if (isPrinted)
            return Print(files);
        await service.Manager.EnsureAvailableAsync(cancellationToken);
        if (OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess)
            await RootPrograms.EnsureProtectedAsync([program, AppContext.BaseDirectory, RuntimeEnvironment.GetRuntimeDirectory()], terminal.Clock, cancellationToken);
        await prepare(service.Manager);
        var done = service.Manager.IsInstalled ? "Replaced the service with one" : "Installed a service";
        terminal.Print($"{done} that runs `mesh {command[0]}`. {await service.Manager.InstallAsync(files, cancellationToken)}");
        return await ServiceVerb.StartAsync(service, terminal, cancellationToken);
    }

    /// <summary>Only the definition is on standard output, so that it can be redirected to a file.</summary>
    private int Print(IReadOnlyList<ServiceFile> files)
    {
        foreach (var file in files)
        {
            terminal.Error.Profile.Out.Writer.WriteLine($"{Plain.Of(file.Path)}{(file.IsSecret ? " (only its owner can read it)" : "")}:");
            (file.IsSecret ? terminal.Error : terminal.Out).Profile.Out.Writer.Write(file.Text);
        }
        return ExitCode.Ok;
    }
}
