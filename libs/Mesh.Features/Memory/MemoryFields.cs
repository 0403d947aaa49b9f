using Mesh.Contracts.Labels;
using Mesh.Contracts.Requests;
using Mesh.Features.Memory.Storage;
using Mesh.Platform.Keys;

namespace Mesh.Features.Memory;

/// <summary>Reads and labels new memories.</summary>
public sealed class MemoryFields(IKnownLabels labels)
{
    private const int MaxMemories = 1000;

    /// <summary>One memory, or those in <c>memories</c>.</summary>
    public StoredMemory[] ReadAll(JsonFields body, Caller caller)
    {
        var list = body.Array("memories", MaxMemories, minimum: 1);
        if (list is not null)
            RefuseOthers(body, "memories");
        return [.. (list?.EnumerateArray().Select((one, i) => body.Within(one, $"memories[{i}]")) ?? [body]).Select(one =>
        {
            RefuseOthers(one, "question", "correction", "label", "untrusted_machines");
            return Read(one, caller, Text(one, "question", MemoryLimits.MaxQuestion), Label.Trusted);
        })];
    }

    /// <param name="least">The memory gets this label or a worse one.</param>
    public StoredMemory Read(in JsonFields body, Caller caller, string question, Label least)
    {
        var correction = Text(body, "correction", MemoryLimits.MaxCorrection);
        var named = body.OneOf("label", ("trusted", Label.Trusted), ("derived", Label.Derived), ("external", Label.External)) ?? Label.Trusted;
        var label = labels.OfExchange(question, correction).Join(named).Join(least);
        return label == Label.Quarantined
            ? throw ApiErrors.Invalid(body.Path("correction"), $"Invalid '{body.Path("correction")}': it or its question is a blocked text.", ApiErrors.QuarantinedValue)
            : new(caller.Id, question, correction, label, body.Flag("untrusted_machines"));
    }

    /// <summary>Some state stores refuse the character NUL.</summary>
    public static string Text(in JsonFields body, string name, int maxLength) => body.RequiredText(name, maxLength).Trim() is { Length: > 0 } text && !text.Contains('\0')
        ? text
        : throw ApiErrors.Invalid(body.Path(name), $"Invalid '{body.Path(name)}': it is blank, or has a character that cannot be stored.");

    /// <summary>A misspelt label must not make a trusted memory.</summary>
    private static void RefuseOthers(in JsonFields body, params string[] known)
    {
        if (body.Fields().Select(field => field.Name).FirstOrDefault(name => !known.Contains(name)) is not { } other)
            return;
        var path = body.Path(other.Length <= 64 ? other : "...");
        throw ApiErrors.Invalid(path, $"Unknown parameter: '{path}'. Expected only: {string.Join(", ", known)}.", "unknown_parameter");
    }
}
