using System.Text.RegularExpressions;
using Mesh.Testing.Released;

namespace AppHost.Tests.Released;

public sealed partial class ReleasedAppHostTests
{
    [Fact]
    public async Task Help_keeps_the_released_settings()
    {
        var help = (await BuiltProgram.RunAsync("AppHost", "--help")).Output;
        // "Mesh__Ensemble__K, __Gate" names two settings of one section.
        var names =
            from row in Row().Matches(help)
            let first = row.Groups["name"].Value
            from name in ShortName().Matches(row.Value).Select(other => first[..first.LastIndexOf("__", StringComparison.Ordinal)] + other.Value).Prepend(first)
            select $"AppHost {name}";
        Baseline.AssertKept("help-apphost.txt", names);
    }

    [Fact]
    public async Task Released_exit_codes_keep_their_numbers() => Baseline.AssertKept("exit-codes-apphost.txt",
    [
        $"AppHost prints help = {(await BuiltProgram.RunAsync("AppHost", "-h")).Code}",
        $"AppHost cannot start = {(await BuiltProgram.RunAsync("AppHost", "--Mesh:Port=none")).Code}",
    ]);

    [GeneratedRegex(@"^ +(?<name>[A-Z][A-Za-z]+_\w+).*", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex(@"(?<=, )__\w+")]
    private static partial Regex ShortName();
}
