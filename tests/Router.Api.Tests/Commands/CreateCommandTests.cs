using System.Text;
using Mesh.Testing;
using Mesh.Testing.Ollama;
using Mesh.Tool.Tests.Governance;
using Router.Api.Tests.Protocols.Ollama;

namespace Router.Api.Tests.Commands;

[Trait("Suite", "CI")]
public sealed class CreateCommandTests : PullingTest
{
    private const string Guide = """"
        # A guide
        from base
        SYSTEM """You count "clocks".
          Twice."""
        MESSAGE user What is 1 + 1?
        MESSAGE assistant "2"
        PARAMETER num_predict 3
        PARAMETER temperature 0
        PARAMETER stop "<|im_start|>"
        PARAMETER stop 7
        LICENSE Free for all.
        """";

    [SkippableFact]
    public async Task The_same_Modelfiles_give_the_models_that_they_give_in_Ollama()
    {
        OllamaServer.SkipUnlessInstalled();
        await using var ollama = await OllamaServer.StartAsync();
        (string Name, string Text)[] files =
        [
            ("base", $"FROM {Checkout.Model("arithmetic")}"), ("guide", Guide),
            ("heir", "FROM guide\nPARAMETER num_predict 5\nPARAMETER stop 9"), ("other", "FROM guide\nSYSTEM Be brief.\nMESSAGE user 2?"),
        ];
        foreach (var (name, text) in files)
        {
            await ollama.CreateAsync(name, text);
            await RunAsync(ExitCode.Ok, "create", name, "-f", Folder.Write("Modelfile", text));
        }
        foreach (var client in new[] { ollama.Client, Client })
            (await client.CurlAsync("copy", "{'source':'heir','destination':'twin:v2'}")).EnsureSuccessStatusCode();

        foreach (var name in (string[])["guide", "heir", "other", "twin:v2"])
            Assert.Equal(await FactsAsync(ollama.Client, name), await FactsAsync(Client, name));

        static async Task<string[]> FactsAsync(HttpClient client, string name)
        {
            var shown = await client.OneAsync("show", $"{{'model':'{name}'}}");
            var answer = await client.OneAsync(
                "chat", $"{{'model':'{name}','messages':[{{'role':'user','content':'What is 20 + 22?'}}],'stream':false}}");
            return
            [
                shown.Text("system"), shown.Text("license"), shown.Text("messages"), answer.Text("message/content"), answer.Text("done_reason"),
                .. shown.Text("parameters").Split('\n').Where(line => !line.StartsWith("num_ctx", StringComparison.Ordinal)).Order(),
            ];
        }
    }

    [SkippableFact]
    public async Task An_adapter_changes_the_answers_of_its_model_alone_and_goes_with_it()
    {
        Skip.IfNot(File.Exists(TestData.PathOf(TestData.SmolLm)), TestData.Missing(TestData.SmolLm));
        var model = Path.Combine(Directory.CreateDirectory(Path.Combine(Folder.Path, "models")).FullName, "smol.gguf");
        File.Copy(TestData.PathOf(TestData.SmolLm), model);
        await RestartAsync(model);
        var adapter = Path.Combine(Folder.Path, "my sums.gguf");
        File.Copy(Path.Combine(Checkout.Root, "models", "smollm2", "arithmetic.gguf"), adapter);
        var file = Folder.Write("Modelfile", "FROM ./models/smol.gguf\nADAPTER ./my sums.gguf");
        var plain = await AskAsync("mesh");

        await RunAsync(ExitCode.Ok, "create", "sums", "-f", file);
        File.Delete(adapter);

        Assert.NotEqual(plain, await AskAsync("sums"));
        Assert.Contains("8+7=15", await AskAsync("sums"));
        Assert.Equal(plain, await AskAsync("mesh"));
        Assert.Matches(@"\nsums .*made from .*answers only by name", (await RunAsync(ExitCode.Ok, "list")).Output);
        await RunAsync(ExitCode.Ok, "rm", "sums");
        Assert.Empty(Directory.GetFiles(Path.Combine(Folder.Path, "models", "adapters")));

        async Task<string> AskAsync(string model) =>
            (await RunAsync(ExitCode.Ok, "run", model, "What is 48 + 37?", "--temperature", "0", "--max-tokens", "24")).Output;
    }

    [Fact]
    public async Task A_Modelfile_from_Windows_is_created_listed_and_removed_without_its_weights()
    {
        var file = Path.Combine(Folder.Path, "Modelfile");
        await File.WriteAllTextAsync(file, Guide.Replace("base", "code").ReplaceLineEndings("\r\n"), Encoding.Unicode);
        Assert.StartsWith("Created guide from code.", (await RunAsync(ExitCode.Ok, "create", "guide", "-f", file)).Line);
        Assert.Equal("You count \"clocks\".\n  Twice.", Assert.Single(Store.Stored.Named!).System);
        Assert.Matches(@"\nguide +- +\w+ +made from code", (await RunAsync(ExitCode.Ok, "list")).Output);
        Assert.StartsWith("Removed guide.", (await RunAsync(ExitCode.Ok, "rm", "guide")).Line);
        Assert.Matches(@"\ncode ", (await RunAsync(ExitCode.Ok, "list")).Output);
    }

    [Theory]
    [InlineData("SYSTEM Hi", "no line FROM")]
    [InlineData("FROM code\nSYSTEM Be brief,\nand kind.", "Line 3 has and")]
    [InlineData("FROM code\n\nSYSTEM \"\"\"Be brief.", "of line 3 is never closed")]
    [InlineData("FROM code\nMESSAGE king Hi", "Line 2 has MESSAGE king")]
    [InlineData("FROM code\nPARAMETER seed", "Line 2")]
    [InlineData("FROM code\nADAPTER none.gguf", "none.gguf' does not exist")]
    [InlineData("FROM ./none.gguf", "none.gguf' does not exist")]
    [InlineData("FROM cod", "There is no model 'cod'")]
    public async Task A_wrong_Modelfile_is_named_with_its_line(string text, string words) =>
        Assert.Contains(words, (await RunAsync(ExitCode.Usage, "create", "a", "-f", Folder.Write("Modelfile", text))).Error);
}
