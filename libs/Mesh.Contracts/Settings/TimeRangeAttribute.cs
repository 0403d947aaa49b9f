using System.ComponentModel.DataAnnotations;
using System.Globalization;

namespace Mesh.Contracts.Settings;

/// <summary>The limits of a setting that is a <see cref="TimeSpan"/>. Both are allowed values, written as <c>[d.]hh:mm:ss[.fff]</c>.</summary>
/// <remarks><see cref="RangeAttribute"/> parses such limits at its first use, and may throw if two threads use it then (dotnet/runtime, issue 1143).</remarks>
[AttributeUsage(AttributeTargets.Property)]
public sealed class TimeRangeAttribute(string minimum, string maximum) : ValidationAttribute
{
    public TimeSpan Minimum { get; } = TimeSpan.Parse(minimum, CultureInfo.InvariantCulture);

    public TimeSpan Maximum { get; } = TimeSpan.Parse(maximum, CultureInfo.InvariantCulture);

    /// <summary>A setting that is not given passes.</summary>
    public override bool IsValid(object? value) => value is null || (value is TimeSpan time && time >= Minimum && time <= Maximum);

    public override string FormatErrorMessage(string name) => $"{name} must be between {Minimum} and {Maximum}.";
}
