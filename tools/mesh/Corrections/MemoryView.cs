using System.Text.Json;
using Mesh.Tool.Client;
using Spectre.Console;

namespace Mesh.Tool.Corrections;

/// <summary>Memories for people. Each text stays on one line, so that it cannot pose as another memory.</summary>
internal static class MemoryView
{
    public const string Gone = "Its text is gone: it was deleted or replaced, or its owner has not offered it.";

    public static string Count(int memories) => memories == 1 ? "1 memory" : $"{memories} memories";

    public static string Json(StoredMemory memory) => JsonSerializer.Serialize(memory, MemoryWire.Default.StoredMemory);

    public static string Text(string title, StoredMemory memory) =>
        $"{Plain.Of(title)} ({Plain.Of(memory.Label)}{(!memory.Shared ? "" : memory.Own ? ", shared" : ", shared by another key")}"
        + $"{(memory.UntrustedMachines ? ", may reach untrusted machines" : "")})\n  Question:   {Line(memory.Question)}\n  Correction: {Line(memory.Correction)}";

    public static string TitleOf(string hash) => $"Memory {Plain.Short(hash)}";

    /// <summary>Shows the texts that a proposal names by their hashes.</summary>
    public static async Task ShowOffersAsync(IAnsiConsole console, GovernanceClient router, IEnumerable<string> hashes, CancellationToken cancellationToken)
    {
        foreach (var hash in hashes)
        {
            string text;
            try
            {
                text = await new MemoryClient(router).FindOfferAsync(hash, cancellationToken) is { } memory ? Text(TitleOf(hash), memory) : Plain.Of($"{TitleOf(hash)}: {Gone}");
            }
            catch (ToolException fault)
            {
                // A member must still be able to reject it, or to end its sharing.
                text = Plain.Of($"{TitleOf(hash)}: Its text cannot be read. {fault.Message}");
            }
            await console.Profile.Out.Writer.WriteLineAsync(text, cancellationToken);
        }
    }

    private static string Line(string text) => Plain.Of(text.Replace("\n", @"\n", StringComparison.Ordinal));
}
