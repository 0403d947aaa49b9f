using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Mesh.Contracts.Experts;

/// <summary>A model that somebody has made of an expert with a Modelfile. It is stored, and voted on, in this form. Format 52.</summary>
/// <param name="Name">Without <c>:latest</c>.</param>
/// <param name="Expert">The one whose weights it shares.</param>
/// <param name="Created">Unix time in seconds.</param>
public sealed partial record NamedModel(string Name, ExpertId Expert, long Created)
{
    public const int MaxModels = 256, MaxAdapters = 16;

    public const string Latest = ":latest";

    public const string NameRule = "Use up to 80 of the letters A to Z, digits, '.', '_' and '-', as in helper, helper:v2 or team/helper.";

    /// <summary>The name that it was made from.</summary>
    public string? Parent { get; init; }

    public string? System { get; init; }
    public IReadOnlyList<TagMessage>? Messages { get; init; }
    public IReadOnlyList<WrittenParameter>? Parameters { get; init; }
    public string? License { get; init; }

    /// <summary>In Go's language. Only for an expert that has no chat template.</summary>
    public string? Template { get; init; }

    /// <summary>In addition to those of <see cref="Expert"/>.</summary>
    public IReadOnlyList<AdapterSpec>? Adapters { get; init; }

    /// <summary>The expert that answers. Adapters and a template take one of their own, which all names with the same ones share.</summary>
    [JsonIgnore]
    public ExpertId Answerer => Adapters is null && Template is null ? Expert
        : ExpertId.FromText($"{Expert.Value[..Math.Min(Expert.Value.Length, 55)]}-{HashOf(new { Expert, Adapters, Template })[..8]}");

    /// <summary>A copy has that of its original.</summary>
    [JsonIgnore]
    public string Digest => HashOf(this with { Name = "", Created = 0, Parent = null });

    /// <summary>One that arrives as JSON may hold anything.</summary>
    [JsonIgnore]
    public bool IsWellFormed => IsName(Name) && Name == Plain(Name) && Created is >= 0 and <= uint.MaxValue
        && (Messages ?? []).All(message => message is { Role: "system" or "user" or "assistant", Content: not null })
        && (Parameters ?? []).All(IsValid)
        && Adapters is null or { Count: > 0 and <= MaxAdapters } && (Adapters ?? []).All(adapter => adapter is { Path: not null });

    public static bool IsName(string name) => NameForm().IsMatch(name) && !Plain(name).Equals("mesh", StringComparison.OrdinalIgnoreCase);

    public static string Plain(string name) => name.EndsWith(Latest, StringComparison.OrdinalIgnoreCase) ? name[..^Latest.Length] : name;

    public bool IsCalled(string name) => Name.Equals(Plain(name), StringComparison.OrdinalIgnoreCase);

    public bool Equals(NamedModel? other) => other is not null && HashOf(this) == HashOf(other);

    public override int GetHashCode() => Name.GetHashCode(StringComparison.Ordinal);

    private static string HashOf<T>(T value) => Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(value)));

    public static bool IsValid(WrittenParameter? parameter) => parameter is { Name: not null, Value: { } value } && IsScalar(value);

    private static bool IsScalar(string text)
    {
        try
        {
            // Reading a string shows whether it is Unicode.
            return JsonElement.Parse(text) is { ValueKind: not (JsonValueKind.Array or JsonValueKind.Object) } value && value.ToString() is not null;
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"\A(?:[A-Za-z0-9_][A-Za-z0-9_.-]{0,79}/){0,2}[A-Za-z0-9_][A-Za-z0-9_.-]{0,79}(?::[A-Za-z0-9_][A-Za-z0-9_.-]{0,79})?\z")]
    private static partial Regex NameForm();
}
