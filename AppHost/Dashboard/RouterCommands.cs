using Aspire.Hosting.MeshModels;
using Mesh.Governance.Acts;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AppHost.Dashboard;

/// <summary>The commands in the router's row. The router checks each one, as it does for the console.</summary>
internal static class RouterCommands
{
    private const string Model = "model", Reason = "reason";

    public static void WithPull(this IResourceBuilder<ProjectResource> router) =>
        router.WithCommand("pull", "Pull a model", context => RunAsync(context, Model, PullAsync), new CommandOptions
        {
            Description = "Downloads a model, or a newer version of it.",
            IconName = "ArrowDownload",
            Arguments = [Text(Model, "Model", "qwen3.5:4b or hf:OWNER/REPO:Q8_0")],
            UpdateState = EnabledIf(state => state is not MeshState.Halted),
        });

    public static void WithHaltAndResume(this IResourceBuilder<ProjectResource> router) => router
        .WithCommand("halt", "Halt the mesh", context => RunAsync(context, Reason, HaltAsync), new CommandOptions
        {
            Description = "Stops all answers, and undoes the last three changes to answers.",
            ConfirmationMessage = "Halt the mesh? This stops all answers, and undoes the last three changes to answers.",
            IconName = "HandRight",
            Arguments = [Text(Reason, "Reason", "The ledger records it")],
            UpdateState = EnabledIf(state => state is not (MeshState.Halted or MeshState.Ungoverned)),
        })
        .WithCommand("resume", "Resume the mesh", context => RunAsync(context, Reason, ResumeAsync), new CommandOptions
        {
            Description = "Ends the halt.",
            IconName = "PlayCircle",
            Arguments = [Text(Reason, "Reason", "Why it is safe to resume")],
            UpdateState = EnabledIf(state => state is MeshState.Halted),
        });

    private static async Task<string> PullAsync(IServiceProvider services, string model, CancellationToken cancellationToken)
    {
        var router = services.GetRequiredService<RouterAccess>().Router;
        await router.WaitForLeaseAsync(cancellationToken);
        // The model's own row shows the progress.
        await router.PullAsync(model, updates: true, _ => Task.CompletedTask, cancellationToken);
        return $"{model} can answer.";
    }

    private static Task<string> HaltAsync(IServiceProvider services, string reason, CancellationToken cancellationToken) =>
        services.GetRequiredService<HaltSwitch>().HaltAsync(reason, cancellationToken);

    private static Task<string> ResumeAsync(IServiceProvider services, string reason, CancellationToken cancellationToken) =>
        services.GetRequiredService<HaltSwitch>().ResumeAsync(reason, cancellationToken);

    private static async Task<ExecuteCommandResult> RunAsync(
        ExecuteCommandContext context, string argument, Func<IServiceProvider, string, CancellationToken, Task<string>> run)
    {
        var stopping = context.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        try
        {
            return CommandResults.Success(await run(context.Services, context.Arguments.GetString(argument)?.Trim() ?? "", either.Token));
        }
        catch (Exception fault) when (fault is RouterException or ActRefusedException)
        {
            return CommandResults.Failure(fault.Message);
        }
    }

    private static InteractionInput Text(string name, string label, string placeholder) =>
        new() { Name = name, Label = label, Placeholder = placeholder, InputType = InputType.Text, Required = true };

    private static Func<UpdateCommandStateContext, ResourceCommandState> EnabledIf(Func<MeshState, bool> fits) => context =>
        context.ResourceSnapshot.State?.Text == KnownResourceStates.Running && fits(context.Services.GetRequiredService<RouterRow>().State)
            ? ResourceCommandState.Enabled
            : ResourceCommandState.Disabled;
}
