using System.Text;
using System.Xml.Linq;

namespace Mesh.Hosting.Services;

/// <summary>
/// Windows: a task of the Task Scheduler, because a service under the user's account would need the password.
/// Only an administrator may register a task that starts at boot; that of another user starts at the login.
/// </summary>
internal sealed class ScheduledTask(ServiceUser user, TimeProvider time) : SupervisedService(Path.Combine(user.Home, "AppData", "Local", "mesh-service"), time)
{
    private static readonly XNamespace Schema = "http://schemas.microsoft.com/windows/2004/02/mit/task";

    public override string Definition => Path.ChangeExtension(Settings, "xml");

    /// <summary>All users share the names of tasks.</summary>
    private string TaskName => $"{Name}-{user.Name.Split('\\')[^1]}";

    public override Task EnsureAvailableAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override Task StartAsync(CancellationToken cancellationToken) => SchtasksAsync("/Run", [], cancellationToken);

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        if (!await IsRunningAsync())
            return;
        await SchtasksAsync("/End", [], cancellationToken);
        await WaitForEndAsync(IsRunningAsync, cancellationToken);

        async Task<bool> IsRunningAsync() => await StateAsync(cancellationToken) is ServiceState.Running or ServiceState.Restarting;
    }

    protected override string DefinitionOf(ServicePlan plan) => Element(
        "Task",
        new XAttribute("version", "1.2"),
        Element("RegistrationInfo", Element("Description", $"mesh {plan.Arguments[0]}")),
        Element("Triggers", user.IsPrivileged ? Element("BootTrigger") : Element("LogonTrigger", Element("UserId", user.Name))),
        Element("Principals", Element(
            "Principal",
            new XAttribute("id", "User"),
            Element("UserId", user.Name),
            Element("LogonType", user.IsPrivileged ? "S4U" : "InteractiveToken"),
            Element("RunLevel", "LeastPrivilege"))),
        // By default a task runs at a low priority, for at most three days, and not on battery.
        Element(
            "Settings",
            Element("MultipleInstancesPolicy", "IgnoreNew"),
            Element("DisallowStartIfOnBatteries", false),
            Element("StopIfGoingOnBatteries", false),
            Element("ExecutionTimeLimit", "PT0S"),
            Element("Priority", 4)),
        Element("Actions", new XAttribute("Context", "User"), Element(
            "Exec", Element("Command", $"\"{plan.Program}\""), Element("Arguments", $"service run \"{Settings}\"")))) + "\n";

    /// <summary>schtasks reads UTF-16.</summary>
    protected override void WriteDefinition(string text) => File.WriteAllText(Definition, $"<?xml version=\"1.0\" encoding=\"UTF-16\"?>\n{text}", Encoding.Unicode);

    protected override async Task<string> RegisterAsync(CancellationToken cancellationToken)
    {
        await SchtasksAsync("/Create", ["/XML", Definition, "/F"], cancellationToken);
        return user.IsPrivileged ? "It starts when this machine boots." : "It starts when you log in. To start it at boot, install it from a terminal that runs as administrator.";
    }

    protected override async Task UnregisterAsync(CancellationToken cancellationToken)
    {
        if ((await RunAsync(["schtasks", "/Query", "/TN", TaskName], cancellationToken)).Succeeded)
            await SchtasksAsync("/Delete", ["/F"], cancellationToken);
        DeleteFiles();
    }

    private static XElement Element(string name, params object[] content) => new(Schema + name, content);

    private async Task SchtasksAsync(string action, string[] arguments, CancellationToken cancellationToken) =>
        (await RunAsync(["schtasks", action, "/TN", TaskName, .. arguments], cancellationToken)).Checked();
}
