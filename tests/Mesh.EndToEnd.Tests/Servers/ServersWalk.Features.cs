using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Halting;
using static Mesh.EndToEnd.Tests.Servers.Asking;

namespace Mesh.EndToEnd.Tests.Servers;

// What the mesh adds to a server's answers.
public abstract partial class ServersWalk
{
    [SkippableFact]
    public async Task The_receipt_says_that_no_audit_applies_and_is_verified()
    {
        await BeginAsync();
        var answer = await Router.TextAsync(ChatPath, Chat("llama-chats", new { mesh = new { receipt = true } }));
        Assert.Contains("unaudited", answer);
        Assert.Contains("audits cannot check", await RunAsync("verify", mesh.Folder.Write("answer.json", answer)));
    }

    [SkippableFact]
    public async Task Examples_send_a_question_and_a_part_to_a_servers_model_whose_answer_can_be_rated()
    {
        const string Chemistry = "What is the chemical symbol of gold?";
        await BeginAsync();
        var expert = $"{IdOf(mesh["llama-chats"].Url)}.llama-chats";
        await SetExamplesAsync(
            "What is the symbol of iron?", "Which element has the atomic number 8?", "Give the formula of table salt.", "What does Na stand for in chemistry?",
            "Which compound is H2SO4?");
        try
        {
            await UntilAsync(
                async () => (_seen = await Router.TextAsync("/mesh/select", Chat("mesh", content: Chemistry))).Contains(expert, StringComparison.Ordinal), "the examples are read");
            var answer = await Router.JsonAsync(ChatPath, Chat("mesh", new { mesh = new { trace = true } }, Chemistry));
            Assert.Equal(expert, $"{answer["choices"]![0]!["mesh"]!["tokens"]![0]!["votes"]![0]!["expert"]}");
            using var rated = await Router.PostAsJsonAsync("/mesh/feedback", new { completion_id = answer["id"], vote = "up" });
            Assert.Equal("yes", rated.EnsureSuccessStatusCode().Headers.GetValues("x-mesh-learned").Single());

            var both = (await Router.JsonAsync(ChatPath, Chat("mesh", new { max_tokens = 48, mesh = new { trace = true } }, $"Who wrote Hamlet? {Chemistry}")))["choices"]![0]!;
            Assert.Equal(["reader", expert], both["mesh"]!["parts"].Items().Select(part => $"{part["expert"]}"));
            Assert.Contains("Au", $"{both["message"]!["content"]}");
        }
        finally
        {
            await SetExamplesAsync();
        }

        async Task SetExamplesAsync(params string[] examples)
        {
            using var response = await Router.PutAsJsonAsync($"/mesh/experts/{expert}/examples", new { examples });
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    [SkippableFact]
    public async Task Mesh_chat_remembers_the_first_turn_in_the_second()
    {
        await BeginAsync();
        // The program script gives it a terminal, and copies the screen to a file.
        var screen = mesh.Folder.Write("screen", "");
        using var chat = AppHostProcess.Start(new ProcessStartInfo("script", ["-qefc", $"dotnet '{MeshTool.Program}' chat llama-chats --temperature 0 --max-tokens 12", screen])
        {
            RedirectStandardInput = true,
            Environment = { ["Mesh__Data"] = mesh.Host.Data, ["TERM"] = "dumb" },
        });
        foreach (var (shown, typed) in new[] { (">>>", Question), ("Rome.*>>>", "And of France?"), ("capital of France is Paris.*>>>", "/bye") })
        {
            await UntilAsync(async () => Regex.IsMatch(_seen = await File.ReadAllTextAsync(screen), shown, RegexOptions.Singleline), $"it shows '{shown}'");
            await chat.Process.StandardInput.WriteAsync(typed + "\r");
        }
        await chat.ExitAsync();
        Assert.Equal(0, chat.Process.ExitCode);
    }
}
