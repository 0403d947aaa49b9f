using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Mesh.Grammar.Gbnf;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Rules;
using Mesh.Grammar.Schemas;

namespace Mesh.Chat;

/// <summary>The grammar of an answer, with the text that it was made of. Another server needs that text.</summary>
/// <param name="Schema">A JSON schema; null if there is <paramref name="Gbnf"/>.</param>
/// <param name="IsLoose">Keywords that cannot be enforced are left out instead of refused.</param>
public sealed record OutputFormat(Rule Rule, string? Schema = null, string? Gbnf = null, bool IsLoose = false)
{
    public static OutputFormat AnyObject { get; } = new(JsonRules.AnyObject, """{"type":"object"}""");

    /// <summary>The keywords of <see cref="Schema"/> that are not enforced.</summary>
    public IReadOnlyList<string> Dropped { get; private init; } = [];

    /// <param name="path">The request's field, for errors.</param>
    public static OutputFormat OfSchema(JsonElement schema, string path, bool isLoose = false)
    {
        var dropped = new HashSet<string>();
        var rule = isLoose ? LooseSchema.CompileAnswer(schema, path, dropped) : SchemaCompiler.Compile(schema, path);
        return new(rule, Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8Value(schema)), null, isLoose) { Dropped = [.. dropped] };
    }

    /// <inheritdoc cref="OfSchema"/>
    public static OutputFormat OfGbnf(string grammar, string path) => new(GbnfCompiler.Compile(grammar, path), Gbnf: grammar);
}
