using System.CommandLine;
using System.Text.Json.Serialization;
using Mesh.Tool.Client;

namespace Mesh.Tool.Notifications;

/// <summary><c>mesh notify</c>: the receivers that are told of votes, halts and batches.</summary>
internal static class NotifyVerb
{
    private const string NoReceiver = "No receiver is set. Start the mesh with Mesh__Notify__Slack=URL, Mesh__Notify__Teams=URL, Mesh__Notify__Ntfy=URL, "
        + "Mesh__Notify__Binding=NAME, or Mesh__Notify__Webhook=URL and Mesh__Notify__WebhookSecret=whsec_KEY.";

    public static Command Create(Terminal terminal) => new("notify", "Test the messages about votes, rollbacks and halts.") { Test(terminal) };

    private static Verb Test(Terminal terminal)
    {
        var command = new Verb("test", "Send a test message to every receiver. Needs an admin's API key if the mesh has keys.", "mesh notify test");
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var raw = await client.PostAsync("governance/notifications/test", "{}", cancellationToken);
            var results = client.Read(raw, NotifyJson.Default.TestAnswer).Receivers;
            if (mesh.IsJson(arguments))
                terminal.Print(raw.GetRawText());
            else
                foreach (var result in results)
                    terminal.Print($"{Plain.Of(result.Receiver)}: {(result.Delivered ? "delivered" : $"failed. {Plain.Of(result.Cause)}")}");
            var failed = results.Count(result => !result.Delivered);
            return results.Count == 0 ? throw ToolException.Refused(NoReceiver)
                : failed > 0 ? throw ToolException.Refused($"{failed} of {results.Count} receivers did not get the message.")
                : ExitCode.Ok;
        });
        return command;
    }
}

internal sealed record TestResult(string Receiver, bool Delivered, string? Cause = null);

internal sealed record TestAnswer(IReadOnlyList<TestResult> Receivers);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(TestAnswer))]
internal sealed partial class NotifyJson : JsonSerializerContext;
