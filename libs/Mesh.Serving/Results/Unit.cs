using Fractions;

namespace Mesh.Serving.Results;

/// <summary>A multiple of a product of base units.</summary>
internal sealed record Unit(string Name, Fraction Factor, (string Base, int Power)[] Powers)
{
    /// <summary>Equal for units that can be converted into each other. Empty for percent.</summary>
    public string Dimension => string.Concat(Powers.AggregateBy(one => one.Base, 0, (sum, one) => sum + one.Power)
        .Where(sum => sum.Value != 0).Select(sum => $" {sum.Key}^{sum.Value}").Order(StringComparer.Ordinal));

    public static Unit Base(string name) => new(name, 1, [(name, 1)]);

    public Unit Times(Unit other, int power) => new(
        $"{Name}{(power < 0 ? "/" : Name == "" ? "" : "·")}{other.Name}{(Math.Abs(power) == 1 ? "" : $"^{Math.Abs(power)}")}",
        Factor * Fraction.Pow(other.Factor, power), [.. Powers, .. other.Powers.Select(one => (one.Base, one.Power * power))]);

    public Unit Towards(string direction) => Times(Base(direction), 1) with { Name = $"{Name}, {direction}" };

    public ExactValue InBaseUnits(ExactValue value) =>
        value.Plus(ExactValue.Of(new Fraction(Name switch { "°C" => 27315, "°F" => 45967, _ => 0 }, 100))).Times(Factor);
}
