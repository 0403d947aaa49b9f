using System.Globalization;

namespace Mesh.Testing;

/// <summary>How many seeds a simulation tries: few in every run of the tests, as many as <c>MESH_TEST_SCHEDULES</c> says in <c>tests/full</c>. Such tests have the category Seeds.</summary>
public static class Schedules
{
    public static int Or(int few) => int.TryParse(Environment.GetEnvironmentVariable("MESH_TEST_SCHEDULES"), CultureInfo.InvariantCulture, out var many) ? Math.Max(few, many) : few;
}
