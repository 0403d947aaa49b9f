using System.Xml.Linq;
using Mesh.Platform.Network;

namespace Mesh.Hosting.Services;

/// <summary>macOS: a launch agent of the user; see launchd.plist(5).</summary>
internal sealed class Launchd(ServiceUser user, TimeProvider time) : SupervisedService(Path.Combine(user.Home, "Library", "Application Support", "mesh-service"), time)
{
    private const string Label = $"local.{Name}";

    public override string Definition => Path.Combine(user.Home, "Library", "LaunchAgents", $"{Label}.plist");

    public override async Task EnsureAvailableAsync(CancellationToken cancellationToken)
    {
        if (!(await RunAsync(["launchctl", "print", await DomainAsync(cancellationToken)], cancellationToken)).Succeeded)
            throw new ToolException(ExitCode.Refused, $"The user {user.Name} is not logged in to the desktop. Log in there, and run this command without sudo.");
    }

    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        if (await StateAsync(cancellationToken) == ServiceState.Running)
            return;
        await StopAsync(cancellationToken);   // an agent that has ended is still loaded
        var domain = await DomainAsync(cancellationToken);
        await RunAsync(["launchctl", "enable", $"{domain}/{Label}"], cancellationToken);
        (await RunAsync(["launchctl", "bootstrap", domain, Definition], cancellationToken)).Checked();
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        var agent = $"{await DomainAsync(cancellationToken)}/{Label}";
        await RunAsync(["launchctl", "bootout", agent], cancellationToken);
        await WaitForEndAsync(async () => (await RunAsync(["launchctl", "print", agent], cancellationToken)).Succeeded, cancellationToken);
    }

    protected override string DefinitionOf(ServicePlan plan)
    {
        // The command itself needs these to find .NET. The supervisor sets all others.
        var variables = plan.Variables.Where(variable => variable.Key.StartsWith("DOTNET_", StringComparison.Ordinal));
        var agent = Dictionary(
        [
            ("Label", Text(Label)),
            ("ProgramArguments", new("array", new[] { plan.Program, "service", "run", Settings }.Select(Text))),
            ("EnvironmentVariables", Dictionary(variables.Select(variable => (variable.Key, Text(variable.Value))))),
            ("RunAtLoad", new("true")),
            ("KeepAlive", Dictionary([("SuccessfulExit", new("false"))])),
            ("ExitTimeOut", new("integer", (int)RestartPolicy.StopTimeout.TotalSeconds + 10)),
            // Otherwise launchd throttles its processor time and disk access.
            ("ProcessType", Text("Interactive")),
        ]);
        return $"""
            <?xml version="1.0" encoding="UTF-8"?>
            <!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
            {new XElement("plist", new XAttribute("version", "1.0"), agent).ToString().Replace("<true />", "<true/>").Replace("<false />", "<false/>")}

            """;
    }

    protected override Task<string> RegisterAsync(CancellationToken cancellationToken) =>
        Task.FromResult($"It starts when you log in.{LocalNetworkPrivacy.Advice}");

    protected override Task UnregisterAsync(CancellationToken cancellationToken)
    {
        DeleteFiles();
        return Task.CompletedTask;
    }

    private static XElement Text(string text) => new("string", text);

    private static XElement Dictionary(IEnumerable<(string Key, XElement Value)> entries) =>
        new("dict", entries.SelectMany(entry => new[] { new XElement("key", entry.Key), entry.Value }));

    private async Task<string> DomainAsync(CancellationToken cancellationToken) => $"gui/{(await RunAsync(["id", "-u"], cancellationToken)).Checked().Output}";
}
