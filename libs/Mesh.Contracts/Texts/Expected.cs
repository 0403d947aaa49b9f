using System.Text.Json;

namespace Mesh.Contracts.Texts;

/// <summary>What kind of value is allowed, in words: libraries name types of .NET in their messages, which say nothing to whoever wrote the value.</summary>
public static class Expected
{
    private const string Number = "a number such as 0.7", Object = "an object";

    /// <summary>In place of a wrong value, and how to write that one where its comma is all that is wrong.</summary>
    /// <param name="type">As in <see cref="Of"/>. For a number in quotes the serializer names the type of the object that it stands in.</param>
    public static string InPlaceOf(string? value, string type, JsonNamingPolicy? naming = null) =>
        Of(type, naming) is var kind && kind is Number or Object && value is not null && WithPoint(value) is { } number ? $"{Number}; write {number}" : kind;

    /// <param name="type">The full name of a type, as messages have it.</param>
    /// <param name="naming">How the names of an enumeration are written there; null: as they are.</param>
    public static string Of(string type, JsonNamingPolicy? naming = null)
    {
        if (type.StartsWith("System.Nullable`1[", StringComparison.Ordinal))
            type = type["System.Nullable`1[".Length..].TrimEnd(']').Split(',')[0].TrimStart('[');
        return type switch
        {
            "System.Int32" or "System.Int64" or "System.Int16" or "System.Byte" or "System.UInt32" or "System.UInt64" or "System.UInt16" => "a whole number",
            "System.Double" or "System.Single" or "System.Decimal" => Number,
            "System.Boolean" => "true or false",
            "System.String" => "a string",
            "System.TimeSpan" => "a length of time such as 00:01:30",
            "System.Uri" => "an address",
            _ when Names(type) is { } names => "one of " + string.Join(", ", names.Select(n => naming?.ConvertName(n) ?? n)),
            _ when type.EndsWith("[]", StringComparison.Ordinal) || type.Contains("List`1", StringComparison.Ordinal) || type.Contains("Collection`1", StringComparison.Ordinal) => "a list",
            _ => Object,
        };
    }

    /// <summary>With the decimal point in place of the comma that most of Europe writes; null where that makes no number.</summary>
    public static string? WithPoint(string number) =>
        number.Count(c => c == ',') == 1 && !number.Contains('.') && number.Replace(',', '.') is var text
        && double.TryParse(text, System.Globalization.NumberStyles.Float, System.Globalization.CultureInfo.InvariantCulture, out _) ? text : null;

    private static string[]? Names(string type) =>
        AppDomain.CurrentDomain.GetAssemblies().Select(a => a.GetType(type)).FirstOrDefault(t => t is not null) is { IsEnum: true } known ? Enum.GetNames(known) : null;
}
