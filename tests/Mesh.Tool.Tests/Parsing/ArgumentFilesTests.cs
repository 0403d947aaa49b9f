using Mesh.Testing;
using Mesh.Tool.Parsing;
using Mesh.Tool.Startup;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Parsing;

public sealed class ArgumentFilesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Theory]
    [InlineData("@F", "ps\n# a comment\n--json", "ps|--json")]
    [InlineData("api-keys add ann @F", "--role admin", "api-keys|add|ann|--role|admin")]
    [InlineData("run @F", "code --seed 1\n\"What is it?\"", "run|code|--seed|1|What is it?")]
    [InlineData("run --seed 1 @F @F", "code", "run|--seed|1|code|@F")]
    [InlineData("chat code --system @F hi", "\"Be brief.\"", "chat|code|--system|Be brief.|hi")]
    [InlineData("run code @F hi", "--seed 1", "run|code|--seed|1|hi")]
    [InlineData("run code hi @F", "--seed=1", "run|code|hi|--seed=1")]
    [InlineData("selfprompt ask why @F", "--json", "selfprompt|ask|why|--json")]
    [InlineData("launch @F @F", "claude big", "launch|claude|big|@F")]
    public void A_file_gives_its_arguments(string line, string content, string expected) => Assert.Equal(expected, Expand(line, content));

    [Theory]
    [InlineData("run code @F", "--seed 1")]
    [InlineData("chat code explain @F", "Some notes")]
    [InlineData("selfprompt ask @F", "--json")]
    [InlineData("remember add who @F", "--json")]
    [InlineData("launch claude -p @F", "--url x")]
    [InlineData("launch claude big explain @F", "--url x")]
    [InlineData("stop -- @F", "code")]
    [InlineData("halt --reason @nobody", "")]
    public void A_text_stays_as_it_is_even_if_a_file_has_its_name(string line, string content) =>
        Assert.Equal(line.Replace(' ', '|'), Expand(line, content));

    [Fact]
    public async Task The_command_runs_with_them_and_names_a_further_file_that_is_missing()
    {
        var (mesh, keys) = (new CommandLine("", _folder.Path), Path.Combine(_folder.Path, "keys"));
        var ran = await mesh.RunAsync("api-keys", "add", "nightly", "@" + _folder.Write("arguments", $"--file\n\"{keys}\"\n--role admin"));
        Assert.True(ran.Code == ExitCode.Ok && File.Exists(keys), $"{ran}");
        ran = await mesh.RunAsync("@" + _folder.Write("nested", "ps @gone"));
        Assert.True(ran.Code == ExitCode.Usage && ran.Error.Contains("not found"), $"{ran}");
    }

    public void Dispose() => _folder.Dispose();

    private string Expand(string line, string content)
    {
        var file = "@" + _folder.Write("arguments", content);
        var files = new ArgumentFiles(words => MeshCommand.Parse(words, Terminal.System, TextWriter.Null), TextWriter.Null);
        return string.Join('|', files.Expand([.. line.Split(' ').Select(word => word == "@F" ? file : word)])!).Replace(file, "@F");
    }
}
