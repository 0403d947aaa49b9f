using System.CommandLine;
using System.Text.Json.Nodes;
using Mesh.Tool.Client;
using Mesh.Tool.Pulling;

namespace Mesh.Tool.Batches;

internal static class BatchVerb
{
    public static Command Create(Terminal terminal)
    {
        Argument<string?> file = new("file") { Description = "CSV with a header, or JSON Lines.", Arity = ArgumentArity.ZeroOrOne };
        Option<string?> prompt = new("--prompt") { Description = "With {column} for a row's cell. OpenAI's batch input needs none." };
        Option<string?> output = new("--out") { Description = "The result: a .csv, .tsv or .jsonl file." };
        Option<string?> schema = new("--schema") { Description = "A file with a JSON schema. Each property becomes a column." };
        Option<string?> model = new("--model") { Description = "Default: the mesh's default model." };
        Option<string?> system = new("--system") { Description = "System prompt." };
        Option<double?> temperature = new("--temperature") { Description = "Sampling temperature." };
        Option<int?> maxTokens = new("--max-tokens") { Description = "Maximum tokens per answer." };
        Option<bool> retry = new("--retry") { Description = "Run the failed rows again, and keep the other answers." };
        Option[] settings = [schema, model, system, temperature, maxTokens];
        var verb = new Verb("batch", "Answer a prompt for each row of a file. After Ctrl+C, the same command attaches again.",
            "mesh batch reviews.csv --prompt 'Classify: {text}' --schema label.json --out labelled.csv")
        { file, prompt, output, schema, model, system, temperature, maxTokens, retry, List(terminal), Cancel(terminal) };
        return Does(verb, terminal, async (given, router, stop) =>
        {
            if ((given.GetValue(file), given.GetValue(output)) is not ([_, ..] path, [_, ..] target))
                throw ToolException.Usage($"Name a file and --out: {verb.Example}");
            if (given.GetValue(prompt) is null && settings.FirstOrDefault(option => given.GetResult(option) is not null) is { } unused)
                throw ToolException.Usage($"{unused.Name} needs --prompt.");
            var requests = new BatchRequests(new(path, terminal.SayPlain), given.GetValue(prompt), given.GetValue(system), new()
            {
                ["model"] = given.GetValue(model) ?? Chat.ChatModel.Default,
                ["temperature"] = given.GetValue(temperature),
                ["max_tokens"] = given.GetValue(maxTokens),
                ["json_schema"] = given.GetValue(schema) is not { } name ? null : Row.Parse(Files.ReadText(name)) is JsonObject json
                    ? (json["schema"] as JsonObject ?? json).DeepClone() : throw ToolException.Usage($"{name} is not a valid JSON object."),
            });
            var failure = await new BatchRun(router, requests, terminal, stop).RunAsync(new(target, requests), given.GetValue(retry));
            terminal.Print(failure is null ? $"Wrote {target}." : throw ToolException.Refused($"Wrote {target}. {failure}"));
        });
    }

    private static Verb List(Terminal terminal) =>
        Does(new("list", "List your last 100 batches.", "mesh batch list"), terminal, async (_, router, stop) =>
        {
            var rows = (await router.GetAsync("v1/batches?limit=100", BatchWire.Default.ListingBatch, stop)).Data
                .Select(batch => new[] { batch.Id, batch.Mesh.Filename ?? "", $"{batch.Progress} {batch.Mesh.Paused}" });
            Columns.Print([["ID", "FILE", "STATUS"], .. rows], terminal.Print);
        });

    private static Verb Cancel(Terminal terminal)
    {
        Argument<string> id = new("id") { Description = "From `mesh batch list`." };
        return Does(new("cancel", "Stop a batch.", "mesh batch cancel batch_4bf92f") { id }, terminal, async (given, router, stop) =>
        {
            await router.PostAsync($"v1/batches/{Uri.EscapeDataString(given.GetRequiredValue(id))}/cancel", "{}", stop);
            terminal.Print("Cancelled. Repeat the batch's command to get the answers so far.");
        });
    }

    private static Verb Does(Verb verb, Terminal terminal, Func<ParseResult, GovernanceClient, CancellationToken, Task> work)
    {
        var mesh = new MeshOptions(verb, terminal, hasJson: false);
        verb.Does(terminal, async (given, stop) =>
        {
            using var router = await new MeshAccess(mesh, given, terminal).OpenRouterAsync(stop);
            router.Service = Problem.Router;
            router.RenewedKey = () => mesh.ApiKey(given) is [_, ..] ? null : MeshOptions.OwnerToken(mesh.Data(given), router.Url);
            await work(given, router, stop);
            return ExitCode.Ok;
        });
        return verb;
    }
}
