using System.Globalization;
using System.Xml.Linq;

namespace Mesh.Simulation.Pictures;

/// <summary>The SVG elements that all pictures use.</summary>
internal static class Shapes
{
    public static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    public static XElement Line(double x1, double y1, double x2, double y2, string kind = "axis") =>
        new(Svg + "line", Attribute("x1", x1), Attribute("y1", y1), Attribute("x2", x2), Attribute("y2", y2), new XAttribute("class", kind));

    public static XElement Text(double x, double y, string text, string? kind = null) =>
        new(Svg + "text", Attribute("x", x), Attribute("y", y), kind is null ? null : new XAttribute("class", kind), text);

    public static XAttribute Attribute(string name, double value) => new(name, value.ToString("0.##", CultureInfo.InvariantCulture));
}
