using Mesh.Simulation.Pictures;

namespace Mesh.Simulation.Tests.Pictures;

public sealed class ChartPictureTests
{
    private static readonly Axis Powers = new("agents", IsLogarithmic: true), Even = new("calls");

    [Fact]
    public void Points_lie_where_the_axes_say()
    {
        var picture = ChartPicture.Of("Calls", [new("Calls", Powers, Even, [new("a < b", [(10, 0), (100, 5), (1000, 10)])])]);
        Assert.Equal("84,236 264,146 444,56", picture.Descendants(Shapes.Svg + "polyline").Single().Attribute("points")!.Value);
        Assert.Equal(
            ["Calls", "10", "100", "1,000", "0", "2", "4", "6", "8", "10", "agents", "calls", "a < b"],
            picture.Descendants(Shapes.Svg + "text").Select(text => text.Value));
    }

    [Fact]
    public void One_point_at_0_is_drawn_but_not_on_a_logarithmic_axis()
    {
        Assert.DoesNotContain("NaN", ChartPicture.Of("", [new("", Powers, Even, [new("", [(10, 0)])])]).ToString());
        Assert.Throws<ArgumentOutOfRangeException>(() => ChartPicture.Of("", [new("", Powers, Powers, [new("", [(10, 0)])])]));
    }
}
