using Mesh.Contracts.Experts;
using Mesh.Testing;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class PartTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task An_answer_in_parts_says_who_answered_which_also_after_a_reload()
    {
        await using var router = await RouterHost.StartToysAsync(
            settings: [RunningClock.Setting, $"--Mesh:Data={Data}", "--Mesh:Router:QuestionTimeout=00:01:00"]);
        router.Experts.OnRead = (_, text, _) => Task.FromResult(WordStates.Of(ScriptedWorkers.Tokenizer.Decode(text)));
        foreach (var (expert, field) in new[] { ("beta", "Garden soil watering tips for"), ("gamma", "Harbour mooring fees near"), ("delta", "Telescope orbit distance of") })
            await router.Directory.SetExamplesAsync(ExpertId.Parse(expert), ExampleQuestions.OrNull(WordStates.Questions(field))!, default);
        var page = await OpenAsync(address: router.Address);
        await AskAsync(page, "Garden soil watering tips for <b>beans? Harbour mooring fees near Kiel?");
        string[] parts = ["beta answered “Garden soil watering tips for <b>beans?”", "gamma answered “Harbour mooring fees near Kiel?”"];
        await Expect(page.Locator(".parts li")).ToHaveTextAsync(parts);
        await page.ReloadAsync();
        await Expect(page.Locator(".parts li")).ToHaveTextAsync(parts);
        await Expect(page.Locator("p.reason")).ToContainTextAsync(
            ["beta answered, because the question is like its examples. The nearest is “Garden soil", "gamma answered, because"]);
        foreach (var width in (int[])[390, 1400])
        {
            await page.SetViewportSizeAsync(width, 800);
            await Screenshots.TakeAsync(page, $"chat-why-{width}");
        }
        await page.Context.CloseAsync();
    }
}
