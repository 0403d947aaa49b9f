using System.Xml.Linq;
using static System.FormattableString;
using static Mesh.Simulation.Pictures.Shapes;

namespace Mesh.Simulation.Pictures;

/// <summary>Line charts as SVG, two in a row. Colours follow what the reader prefers, bright or dark, and the lines also differ in their dashes.</summary>
public static class ChartPicture
{
    private const double Width = 480, Height = 290, Left = 84, Top = 56, PlotWidth = 360, PlotHeight = 180;

    /// <summary>A line with more points gets no dots.</summary>
    private const int MostDots = 10;

    private const string Style = """
        svg { background: #ffffff; font: 12px sans-serif; --ink: #1f2328; --faint: #d0d7de; --first: #0969da; --second: #bc4c00; --third: #1a7f37; }
        @media (prefers-color-scheme: dark) { svg { background: #0d1117; --ink: #e6edf3; --faint: #30363d; --first: #58a6ff; --second: #f0883e; --third: #3fb950; } }
        text { fill: var(--ink); } .axis { stroke: var(--faint); } .title { font-size: 14px; font-weight: bold; } .middle { text-anchor: middle; } .end { text-anchor: end; }
        .line-0 { color: var(--first); } .line-1 { color: var(--second); stroke-dasharray: 7 3; } .line-2 { color: var(--third); stroke-dasharray: 2 3; }
        polyline, .key { fill: none; stroke: currentColor; stroke-width: 2; } circle { fill: currentColor; }
        """;

    /// <param name="description">For those who cannot see the picture.</param>
    /// <exception cref="ArgumentOutOfRangeException">A logarithmic axis has a value of 0 or less.</exception>
    public static XDocument Of(string description, IReadOnlyList<Chart> charts) => new(new XElement(
        Svg + "svg", new XAttribute("viewBox", Invariant($"0 0 {2 * Width} {(charts.Count + 1) / 2 * Height}")),
        new XAttribute("role", "img"), new XAttribute("aria-label", description),
        new XElement(Svg + "style", Style),
        charts.Select((chart, i) => new XElement(Svg + "g", new XAttribute("transform", Invariant($"translate({i % 2 * Width} {i / 2 * Height})")), Draw(chart)))));

    private static IEnumerable<XElement> Draw(Chart chart)
    {
        var points = chart.Lines.SelectMany(line => line.Points).ToList();
        var (xs, ys) = (chart.X.Ticks([.. points.Select(p => p.X)]), chart.Y.Ticks([.. points.Select(p => p.Y)]));
        yield return Text(Left, 22, chart.Title, "title");
        foreach (var x in xs)
        {
            yield return Line(X(x), Top, X(x), Top + PlotHeight);
            yield return Text(X(x), Top + PlotHeight + 17, Invariant($"{x:#,0.####}"), "middle");
        }
        foreach (var y in ys)
        {
            yield return Line(Left, Y(y), Left + PlotWidth, Y(y));
            yield return Text(Left - 8, Y(y) + 4, Invariant($"{y:#,0.####}"), "end");
        }
        yield return Text(Left + PlotWidth / 2, Top + PlotHeight + 36, chart.X.Name, "middle");
        yield return new(Svg + "g", new XAttribute("transform", "rotate(-90)"), Text(-Top - PlotHeight / 2, 18, chart.Y.Name, "middle"));
        var key = Left;
        foreach (var (i, line) in chart.Lines.Index())
        {
            yield return new(
                Svg + "g", new XAttribute("class", $"line-{i}"), Line(key, 38, key + 18, 38, "key"), Text(key + 23, 42, line.Name),
                new XElement(Svg + "polyline", new XAttribute("points", string.Join(' ', line.Points.Select(p => Invariant($"{X(p.X):0.#},{Y(p.Y):0.#}"))))),
                line.Points.Count > MostDots ? null : line.Points.Select(p => new XElement(Svg + "circle", Attribute("cx", X(p.X)), Attribute("cy", Y(p.Y)), Attribute("r", 3))));
            key += 38 + 6.5 * line.Name.Length;
        }

        double X(double value) => Left + PlotWidth * chart.X.Share(value, xs);

        double Y(double value) => Top + PlotHeight * (1 - chart.Y.Share(value, ys));
    }
}
