using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Texts;

namespace Mesh.Ensemble;

/// <summary>Some settings of the token loop by their names, <c>new() { ["k"] = 3 }</c>; those that are absent stay what they are.</summary>
[JsonConverter(typeof(EnsembleSettingsJson))]
public sealed record EnsembleSettings
{
    private readonly object?[] _values = new object?[EnsembleSetting.All.Count];

    public EnsembleSettings()
    {
    }

    private EnsembleSettings(object?[] values) => _values = values;

    /// <summary>A number as <see cref="double"/>, a name or a flag; null where it is absent.</summary>
    /// <exception cref="ArgumentException">There is no such setting.</exception>
    public object? this[string name]
    {
        get => _values[Find(name).Index];
        init => _values[Find(name).Index] = EnsembleSetting.Plain(value);
    }

    public bool IsEmpty => Named.All(_ => false);

    /// <summary>The settings that are here.</summary>
    public IEnumerable<EnsembleSetting> Named => EnsembleSetting.All.Where(s => _values[s.Index] is not null);

    /// <summary>What <paramref name="options"/> say of these settings.</summary>
    public static EnsembleSettings Of(EnsembleOptions options, IEnumerable<EnsembleSetting> settings)
    {
        var values = new object?[EnsembleSetting.All.Count];
        foreach (var setting in settings)
            values[setting.Index] = setting.Of(options);
        return new(values);
    }

    /// <summary>These, with the <paramref name="newer"/> ones in their place.</summary>
    public EnsembleSettings With(EnsembleSettings newer) => new([.. _values.Zip(newer._values, (old, now) => now ?? old)]);

    /// <summary>The <paramref name="own"/> options with these settings in their place; every one must be in its range.</summary>
    public EnsembleOptions Over(EnsembleOptions own)
    {
        if (IsEmpty)
            return own;
        var options = own with { };
        foreach (var setting in Named)
            setting.Set(options, _values[setting.Index]!);
        return options;
    }

    /// <summary>Every one that is out of its range, as sentences.</summary>
    public IReadOnlyList<string> Faults() =>
        [.. Named.Where(s => !s.Allows(_values[s.Index]!)).Select(s => $"{s.Name} is {Shown(_values[s.Index]!)}; it must be {s.Range}.")];

    public bool Equals(EnsembleSettings? other) => other is not null && _values.SequenceEqual(other._values);

    public override int GetHashCode() => _values.Aggregate(0, HashCode.Combine);

    public override string ToString() => string.Join(", ", Named.Select(s => $"{s.Name} {_values[s.Index]}"));

    private static object Shown(object value) => value is string name ? $"'{(name.Length <= 64 ? name : name[..64] + "...")}'" : value;

    private static EnsembleSetting Find(string name) => EnsembleSetting.Find(name) ?? throw new ArgumentException($"There is no setting '{name}'.", nameof(name));
}

/// <summary>An object with a field for each setting that is there; an unknown one is refused.</summary>
public sealed class EnsembleSettingsJson : JsonConverter<EnsembleSettings>
{
    public override EnsembleSettings Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Read(ref reader, name =>
        // Worded as the serializer does, which is what JsonFault puts in plain words.
        throw new JsonException($"The JSON property '{name}' could not be mapped to any setting."));

    public override void Write(Utf8JsonWriter writer, EnsembleSettings value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        foreach (var setting in value.Named)
            Write(writer, setting.Name, value[setting.Name]);
        writer.WriteEndObject();
    }

    /// <param name="onUnknown">Hears the name of a field that is no setting; unless it throws, the field is passed over.</param>
    internal static EnsembleSettings Read(ref Utf8JsonReader reader, Action<string> onUnknown)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
            throw new JsonException("Settings must be an object.");
        var settings = new EnsembleSettings();
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = reader.GetString()!;
            reader.Read();
            if (EnsembleSetting.Find(name) is { } setting)
                settings = settings.With(new() { [name] = Value(ref reader, setting) });
            else
            {
                onUnknown(name);
                reader.Skip();
            }
        }
        return settings;
    }

    internal static void Write(Utf8JsonWriter writer, string name, object? value)
    {
        if (value is double number)
            writer.WriteNumber(name, number);
        else if (value is bool flag)
            writer.WriteBoolean(name, flag);
        else
            writer.WriteString(name, (string?)value);
    }

    private static object? Value(ref Utf8JsonReader reader, EnsembleSetting setting)
    {
        using var json = JsonDocument.ParseValue(ref reader);
        var value = json.RootElement;
        return (setting.Kind, value.ValueKind) switch
        {
            (_, JsonValueKind.Null) => null,
            (SettingKind.Integer, JsonValueKind.Number) when value.TryGetInt32(out var number) => number,
            (SettingKind.Number, JsonValueKind.Number) => value.GetDouble(),
            (SettingKind.Name, JsonValueKind.String) => value.GetString(),
            (SettingKind.Flag, JsonValueKind.True or JsonValueKind.False) => value.GetBoolean(),
            _ => throw new JsonException($"{setting.Name} is {value.GetRawText()}; it must be {Expected.InPlaceOf(value.ToString(), TypeOf(setting.Kind))}."),
        };
    }

    private static string TypeOf(SettingKind kind) => (kind switch
    {
        SettingKind.Integer => typeof(int),
        SettingKind.Number => typeof(double),
        SettingKind.Flag => typeof(bool),
        _ => typeof(string),
    }).FullName!;
}

/// <summary>An object with a field for every setting. A reader passes over what another version of the router has beside them.</summary>
public sealed class EnsembleOptionsJson : JsonConverter<EnsembleOptions>
{
    public override EnsembleOptions Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var settings = EnsembleSettingsJson.Read(ref reader, _ => { });
        return settings.Faults() is { Count: > 0 } faults ? throw new JsonException(string.Join(" ", faults)) : settings.Over(new());
    }

    public override void Write(Utf8JsonWriter writer, EnsembleOptions value, JsonSerializerOptions options)
    {
        writer.WriteStartObject();
        foreach (var setting in EnsembleSetting.All)
            EnsembleSettingsJson.Write(writer, setting.Name, setting.Of(value));
        writer.WriteEndObject();
    }
}
