using System.Text.Json;
using Mesh.Chat.Thoughts;
using Mesh.Chat.Tools;
using Mesh.Contracts.Tokens;
using Mesh.Grammar.Tokens;
using Mesh.Templates;

namespace Mesh.Chat;

/// <summary>All that decides which tokens an answer may have. A router writes it down for its expert, which then makes the same constraint.</summary>
/// <param name="Thoughts">Null where no thoughts can come.</param>
/// <param name="MaxTokens">The answer ends within so many.</param>
/// <param name="LeastTokens">Above 0, the text is free and does not end sooner.</param>
public sealed record AnswerConstraint(ITokenizer Tokenizer, AnswerForm Form, ThoughtStart? Thoughts, int MaxTokens, int LeastTokens)
{
    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = 256 };

    private enum FormatKind : byte { None, AnyObject, Schema, LooseSchema, Gbnf }

    /// <summary>A new constraint at the answer's start; null for free text.</summary>
    public ITokenConstraint? Begin() =>
        LeastTokens > 0 ? new LateEndConstraint(Tokenizer, LeastTokens) : Form.Constrain(Tokenizer, Thoughts, MaxTokens);

    /// <summary>The sources of its grammars, as <see cref="BinaryWriter"/> writes them, in the order of <see cref="Read"/>.</summary>
    public byte[] Write()
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        var (format, tools) = (Form.Format, Form.Tools);
        Array.ForEach([MaxTokens, LeastTokens, Form.ThoughtBudget ?? -1], writer.Write);
        Array.ForEach([Thoughts is not null, Thoughts is { IsOpen: true }, Form.ForbidsCalls, tools is { Parallel: true }], writer.Write);
        writer.Write((byte)(format is null ? FormatKind.None : ReferenceEquals(format, OutputFormat.AnyObject) ? FormatKind.AnyObject
            : format.Gbnf is not null ? FormatKind.Gbnf : format.IsLoose ? FormatKind.LooseSchema : FormatKind.Schema));
        writer.Write(format?.Gbnf ?? format?.Schema ?? "");
        writer.Write((byte)(tools?.Mode ?? default));
        writer.Write(tools?.Tools.Count ?? 0);
        foreach (var tool in tools?.Tools ?? [])
        {
            writer.Write(tool.Name);
            writer.Write(tool.Schema ?? "");
            writer.Write(tool.IsStrict);
        }
        return bytes.ToArray();
    }

    /// <summary>Compiles the grammars again. It throws what a request with them would, and also if the bytes are malformed.</summary>
    public static AnswerConstraint Read(ITokenizer tokenizer, byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        var (max, least, budget) = (reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32());
        var (thinks, isOpen, forbidsCalls, parallel) = (reader.ReadBoolean(), reader.ReadBoolean(), reader.ReadBoolean(), reader.ReadBoolean());
        var format = ReadFormat((FormatKind)reader.ReadByte(), reader.ReadString());
        var (mode, count) = ((ToolMode)reader.ReadByte(), reader.ReadInt32());
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, ToolSet.MaxTools);
        Tool[] tools = [.. Enumerable.Range(0, count).Select(_ => ReadTool(reader.ReadString(), reader.ReadString(), reader.ReadBoolean()))];
        var form = AnswerForm.Of(format, count == 0 ? null : new(tools, mode, parallel)) with
        {
            ThoughtBudget = budget < 0 ? null : budget,
            ForbidsCalls = forbidsCalls,
        };
        return new(tokenizer, form, thinks && MarkTokens.Of(tokenizer) is { } marks ? new(marks, isOpen) : null, max, least);
    }

    private static OutputFormat? ReadFormat(FormatKind kind, string text) => kind switch
    {
        FormatKind.None => null,
        FormatKind.AnyObject => OutputFormat.AnyObject,
        FormatKind.Gbnf => OutputFormat.OfGbnf(text, "grammar"),
        _ => OutputFormat.OfSchema(JsonElement.Parse(text, Deep), "schema", kind == FormatKind.LooseSchema),
    };

    private static Tool ReadTool(string name, string schema, bool isStrict) =>
        Tool.Of(name, definition: "", schema.Length == 0 ? null : JsonElement.Parse(schema, Deep), "parameters", isStrict);
}
