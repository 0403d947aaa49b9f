using System.Reflection;
using System.Text.Json;

namespace Mesh.Ensemble;

/// <summary>Who may change a setting of the token loop.</summary>
public enum SettingScope
{
    /// <summary>People, by a vote; a request, for itself; the router's configuration.</summary>
    Governed,
    /// <summary>A request and the router's configuration.</summary>
    Request,
    /// <summary>The router's configuration alone.</summary>
    Router,
}

/// <summary>Describes a property of <see cref="EnsembleOptions"/> as a setting; times count in milliseconds. See <see cref="EnsembleSetting"/>.</summary>
/// <param name="label">A few words, for a form.</param>
/// <param name="help">A sentence, for whoever sets it.</param>
[AttributeUsage(AttributeTargets.Property)]
public sealed class SettingAttribute(string label, string help) : Attribute
{
    public string Label { get; } = label;
    public string Help { get; } = help;
    public SettingScope Scope { get; init; }

    public double Least { get; init; }
    public double Most { get; init; } = double.PositiveInfinity;

    /// <summary>Whether <see cref="Least"/> itself is too little.</summary>
    public bool IsLeastExcluded { get; init; }

    /// <summary>Whether <see cref="Most"/> itself is too much.</summary>
    public bool IsMostExcluded { get; init; }
}

public enum SettingKind
{
    /// <summary>A whole number.</summary>
    Integer,
    /// <summary>Any number; milliseconds where <see cref="EnsembleSetting.Unit"/> says so.</summary>
    Number,
    /// <summary>One of <see cref="EnsembleSetting.Choices"/>.</summary>
    Name,
    /// <summary>True or false.</summary>
    Flag,
}

/// <summary>
/// A setting of the token loop: the one description that requests, governance, the command line, the console and the docs are made of. A value of it is a
/// <see cref="double"/>, a <see cref="string"/> or a <see cref="bool"/>, whatever the property's type.
/// </summary>
public sealed class EnsembleSetting
{
    private const double LongestMs = 1e13;   // 300 years: what is added to a time must not overflow
    private readonly PropertyInfo _property;
    private readonly SettingAttribute _said;
    private readonly Type _type;

    private EnsembleSetting(PropertyInfo property, int index)
    {
        (_property, _said, Index) = (property, property.GetCustomAttribute<SettingAttribute>()!, index);
        _type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
        Kind = _type == typeof(int) ? SettingKind.Integer : _type == typeof(bool) ? SettingKind.Flag : _type.IsEnum ? SettingKind.Name : SettingKind.Number;
        Unit = _type == typeof(TimeSpan) ? "ms" : null;
        Name = JsonNamingPolicy.SnakeCaseLower.ConvertName(Unit is null ? property.Name : $"{property.Name}_{Unit}");
        Choices = _type.IsEnum ? [.. Enum.GetNames(_type).Select(n => n.ToLowerInvariant())] : [];
        Default = Of(new());
    }

    /// <summary>In the order of the properties, which is that of the JSON.</summary>
    public static IReadOnlyList<EnsembleSetting> All { get; } =
        [.. typeof(EnsembleOptions).GetProperties().Where(p => p.IsDefined(typeof(SettingAttribute))).OrderBy(p => p.MetadataToken).Select((p, i) => new EnsembleSetting(p, i))];

    /// <summary>Those that people decide on.</summary>
    public static IEnumerable<EnsembleSetting> Governed => All.Where(s => s.Scope == SettingScope.Governed);

    /// <summary>As requests, answers and governance spell it: <c>minimum_deadline_ms</c>.</summary>
    public string Name { get; }

    /// <summary>In the section <c>Mesh:Ensemble</c>: <c>MinimumDeadline</c>.</summary>
    public string Key => _property.Name;

    public SettingKind Kind { get; }
    public SettingScope Scope => _said.Scope;
    public string Label => _said.Label;
    public string Help => _said.Help;

    /// <summary>"ms", or null.</summary>
    public string? Unit { get; }

    /// <summary>Names that it may have, in lower case; empty unless it is a name.</summary>
    public IReadOnlyList<string> Choices { get; }

    /// <summary>The least number that it may be.</summary>
    public double Least => !_said.IsLeastExcluded ? _said.Least : Math.BitIncrement(_said.Least);

    /// <summary>The greatest number that it may be.</summary>
    public double Most => Math.Min(!_said.IsMostExcluded ? _said.Most : Math.BitDecrement(_said.Most), Kind == SettingKind.Integer ? int.MaxValue : double.MaxValue);

    /// <summary>Null where it is unset.</summary>
    public object? Default { get; }

    /// <summary>What it may be, in words that follow "it must be".</summary>
    public string Range => Kind switch
    {
        SettingKind.Flag => "true or false",
        SettingKind.Name => string.Join(" or ", new[] { string.Join(", ", Choices.SkipLast(1)), Choices[^1] }),
        _ when double.IsInfinity(_said.Most) => _said.IsLeastExcluded ? $"above {_said.Least}" : $"{_said.Least} or more",
        _ => $"{(_said.IsLeastExcluded ? "above " : "")}{_said.Least} to {(_said.IsMostExcluded ? "below " : "")}{_said.Most}",
    };

    internal int Index { get; }

    public static EnsembleSetting? Find(string name) => All.FirstOrDefault(s => s.Name == name);

    /// <summary>Its value in <paramref name="options"/>.</summary>
    public object? Of(EnsembleOptions options) => Plain(_property.GetValue(options));

    /// <summary>Whether it may have this value.</summary>
    public bool Allows(object value) => (Kind, value) switch
    {
        (SettingKind.Flag, bool) => true,
        (SettingKind.Name, string name) => Choices.Contains(name),
        (SettingKind.Integer, double number) => number >= Least && number <= Most && number == Math.Floor(number),
        (SettingKind.Number, double number) => number >= Least && number <= Most,
        _ => false,
    };

    /// <param name="options">Is changed: a copy that nobody else has yet.</param>
    /// <param name="value">One that is allowed.</param>
    internal void Set(EnsembleOptions options, object value) => _property.SetValue(options, value switch
    {
        string name => Enum.Parse(_type, name, ignoreCase: true),
        double number when _type == typeof(int) => (int)number,
        double number when _type == typeof(TimeSpan) => TimeSpan.FromTicks(Math.Max(1, (long)(Math.Min(number, LongestMs) * TimeSpan.TicksPerMillisecond))),
        _ => value,
    });

    /// <summary>As numbers, names and flags are kept and written.</summary>
    internal static object? Plain(object? value) => value switch
    {
        int number => (double)number,
        TimeSpan time => time.TotalMilliseconds,
        Enum name => name.ToString().ToLowerInvariant(),
        _ => value,
    };
}
