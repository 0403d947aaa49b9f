using Mesh.Contracts.Requests;

namespace Mesh.Grammar.Schemas;

/// <summary>Why a schema is refused. Each error names the place.</summary>
internal static class SchemaErrors
{
    /// <summary>It is malformed, or nothing fits it.</summary>
    public static GrammarException Bad(string path, string why) => new(path, $"Invalid schema for '{path}': {why}.", "invalid_schema");

    /// <summary>It is well-formed but cannot be kept.</summary>
    public static GrammarException Unkept(string path, string why) => new(path, $"Invalid schema for '{path}': {why}.", ApiErrors.UnsupportedValue);

    public static string Short(string text) => text.Length <= 64 ? text : text[..64] + "...";
}
