using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Images;
using Mesh.Contracts.Labels;
using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Receipts;

namespace Mesh.Tool.Ledger;

/// <summary><c>mesh verify</c>: what an answer was made of, checked with files alone.</summary>
internal static class ReceiptVerb
{
    public static Command Create(Terminal terminal)
    {
        var file = new Argument<string>("file") { Description = "Answer or receipt; - for stdin." };
        var image = new Option<string[]>("--image") { Description = "Check the request's images too. Repeat it for each, in order.", HelpName = "file" };
        var command = new Verb("verify", "Verify an answer's receipt offline.", "mesh verify answer.json\nmesh verify answer.json --genesis genesis.json") { file, image };
        var ledger = new LedgerOptions(command, terminal);
        command.Does(terminal, (arguments, _) =>
        {
            var genesis = ledger.RequiredGenesis(arguments);
            var text = Files.ReadText(arguments.GetValue(file)!);
            string[] images = [.. (arguments.GetValue(image) ?? []).Select(path => new ImageFile(Files.ReadBytes(path, ImageLimits.Bytes)).Hash)];
            try
            {
                using var json = JsonDocument.Parse(text);
                var receipt = AnswerReceipt.Parse(Find(json.RootElement) ?? throw new FormatException("The file has no receipt. Request one with \"mesh\": {\"receipt\": true}."));
                var texts = Texts(text);
                var act = receipt.Verify(genesis, texts.Count > 0 ? texts : null, images.Length > 0 ? images : null);
                Print(terminal, act, texts.Count > 0, images.Length > 0, receipt.Ledger is not null);
                return Task.FromResult(ExitCode.Ok);
            }
            catch (Exception fault) when (fault is FormatException or JsonException or UnprovenReceiptException)
            {
                throw ToolException.Unverified(fault is JsonException ? $"{arguments.GetValue(file)}: {JsonFault.Of(fault, text)}" : fault.Message);
            }
        });
        return command;
    }

    private static JsonElement? Find(JsonElement json) =>
        json.ValueKind != JsonValueKind.Object ? null
        : json.TryGetProperty("note", out _) ? json
        : json.TryGetProperty("mesh", out var mesh) && mesh.ValueKind == JsonValueKind.Object && mesh.TryGetProperty("receipt", out var receipt) ? receipt
        : null;

    /// <summary>Hashes as an <see cref="AnswerStatement"/> has them, of a chat or text completion; none where the receipt stands alone.</summary>
    private static List<string> Texts(string json)
    {
        var answer = JsonFile.Parse<AnswerTexts>(json, ReceivedAnswerJson.Default.Options);
        return [.. (answer?.Choices ?? []).SelectMany(c =>
            (c.Message?.ToolCalls ?? []).SelectMany(call => new[] { call.Function?.Name, call.Function?.Arguments }).Prepend(c.Message?.Content ?? c.Text)).Select(text => ValueHash.Of(text ?? ""))];
    }

    private static void Print(Terminal terminal, AnswerStatement act, bool hasText, bool hasImages, bool isInLedger)
    {
        terminal.Print($"Verified: '{Plain.Of(act.Answer)}' was answered by {act.Router} of the mesh {act.Mesh} "
            + $"at {DateTimeOffset.FromUnixTimeSeconds(act.Created):u}{(hasText ? ", with this text" : "")}.");
        foreach (var part in act.Experts)
            terminal.Print(string.Create(CultureInfo.InvariantCulture,
                $"{part.Share / 100.0,6:0.0} %  {part.Expert}  {ModelOf(part)}"));
        foreach (var span in act.Spans ?? [])
            terminal.Print($"{span.Expert} wrote characters {span.From + 1} to {span.To}{(act.Spans!.Any(other => other.Choice > 0) ? $" of answer {span.Choice + 1}" : "")}.");
        foreach (var (index, hash) in (act.Images ?? []).Index())
            terminal.Print($"Image {index + 1}: SHA-256 {hash}{(hasImages ? ", matches its file" : "")}");
        if (act.Machines is { } machines)
            Print(terminal, machines, act.MoreMachines);
        var signers = isInLedger ? "It is in the ledger, cosigned by a quorum of the mesh's nodes." : "It did not reach the ledger in time, so only the router signed it.";
        terminal.Print($"Label: {act.Label.Name()}. {signers}");
    }

    private static string ModelOf(AnswerPart part) =>
        part.Unaudited == true ? "another server, which audits cannot check" : part.Model is { } model ? $"model {model[..16]}" : "unknown model";

    private static void Print(Terminal terminal, IReadOnlyList<AnswerMachine> machines, int? more)
    {
        terminal.Print("Machines that were given the text:");
        foreach (var one in machines.OrderByDescending(m => m.Share))
        {
            var name = $"{(one.Machine is { } known ? Plain.Of(known) : "unknown machine")}{(one.Untrusted ? " (untrusted)" : "")}";
            var replica = one.Replica == one.Expert ? $"{one.Expert}" : $"{one.Expert}, replica {one.Replica}";
            terminal.Print(string.Create(CultureInfo.InvariantCulture, $"{one.Share / 100.0,6:0.0} %  {name}  {replica}"));
        }
        if (more is not null)
            terminal.Print($"and {more} more that did not fit into the receipt");
    }
}

/// <summary>The texts of an answer of the API's.</summary>
internal sealed record AnswerTexts(AnswerChoice[]? Choices);

internal sealed record AnswerChoice(AnswerMessage? Message, string? Text);

internal sealed record AnswerMessage(string? Content, AnswerCall[]? ToolCalls);

internal sealed record AnswerCall(AnswerFunction? Function);

internal sealed record AnswerFunction(string? Name, string? Arguments);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(AnswerTexts))]
internal sealed partial class ReceivedAnswerJson : JsonSerializerContext;
