using Mesh.Ensemble.TokenLoop;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

/// <summary>axe over every state of the page, at two widths, in both themes.</summary>
[Trait("Suite", "Full")]
public sealed class AccessibilityTests(Browser browser) : ConsoleTest(browser)
{
    private const string Answer = "# Title\n\nSome *words*, a [link](http://example.org/), `code`:\n\n- one\n- two\n\n> quoted\n\n```python\ndef add(a, b):\n    # sums\n    return \"x\" + 1\n```\n\n| a | b |\n| - | - |\n| 1 | 2 |\n";

    public static TheoryData<int, int, ColorScheme> Views => new()
    {
        { 390, 800, ColorScheme.Light }, { 390, 800, ColorScheme.Dark }, { 1400, 900, ColorScheme.Light }, { 1400, 900, ColorScheme.Dark },
    };

    [SkippableTheory, MemberData(nameof(Views))]
    public async Task No_state_of_the_page_has_a_violation(int width, int height, ColorScheme scheme)
    {
        var page = await OpenAsync(scheme, width, height);
        await Expect(page.Locator("#status")).ToContainTextAsync("3 of 3 models");
        await CheckAsync(page, "empty");

        Loop.Answer = Answer;
        await AskAsync(page, "Hi");
        await CheckAsync(page, "answered");
        await page.Locator(".answer .token").First.ClickAsync();
        await CheckAsync(page, "a token's panel");
        await page.Keyboard.PressAsync("Escape");

        await Button(page, "Settings").ClickAsync();
        await CheckAsync(page, "settings");
        await page.GetByLabel("Tools").FillAsync("[{");
        await CheckAsync(page, "wrong tools");
        await page.GetByLabel("Tools").FillAsync("""[{"type": "function", "function": {"name": "get_time"}}]""");
        await page.GetByLabel("Tint tokens by expert").UncheckAsync();
        await Button(page, "Close").ClickAsync();
        await CheckAsync(page, "without tints");

        await Button(page, "Edit the question").ClickAsync();
        await CheckAsync(page, "edit");
        await Button(page, "Cancel").ClickAsync();
        if (width < 1200)
        {
            await Button(page, "Chats").ClickAsync();
            await CheckAsync(page, "conversations");
            await page.Keyboard.PressAsync("Escape");
        }

        Loop.Answer = "<tool_call>\n{\"name\": \"get_time\", \"arguments\": {}}\n</tool_call>";
        await AskAsync(page, "What time is it?");
        await page.GetByText("Calls get_time", new() { Exact = true }).ClickAsync();
        await CheckAsync(page, "a call");
        Loop.Answer = "It is noon, my friend.";
        await page.GetByLabel("Result of get_time").FillAsync("Noon");
        await Button(page, "Continue").ClickAsync();
        await EndAsync(page);
        await page.GetByText("Result of get_time").ClickAsync();
        await CheckAsync(page, "a result");

        if (width < 1200)
            await Button(page, "Instruments").ClickAsync();
        await page.Locator("#experts summary").First.ClickAsync();
        await Expect(page.GetByLabel("Chat template of alpha")).ToContainTextAsync("<|im_start|>");
        await CheckAsync(page, "a chat template");
        await page.Keyboard.PressAsync("Escape");

        NeverEnd();
        await SendAsync(page, "Hi");
        await page.Locator("[aria-busy=true] .token").First.WaitForAsync();
        await CheckAsync(page, "answering");
        await page.Keyboard.PressAsync("Escape");
        Loop.Before = (_, _) => throw new NoExpertException("All experts are gone.");
        await AskAsync(page, "Hi");
        await Expect(page.GetByRole(AriaRole.Alert).GetByText("All experts are gone.")).ToBeVisibleAsync();
        await CheckAsync(page, "error");

        Loop.Before = null;
        await SetAsync(page, "Max tokens", "2");
        await EditQuestionAsync(page, "Another version");
        await AttachAsync(page, "long.txt", [.. Enumerable.Repeat("word "u8.ToArray(), 2000).SelectMany(word => word)]);
        await Expect(page.Locator("#too-long")).Not.ToBeEmptyAsync();
        await CheckAsync(page, "versions, a cut answer and a file");
        await page.Locator(".document b").ClickAsync();
        await CheckAsync(page, "a file's text");
        Forget("503");
    }
}
