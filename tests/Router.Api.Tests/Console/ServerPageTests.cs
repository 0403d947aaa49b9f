using System.Text.RegularExpressions;
using Mesh.Pools;
using Mesh.Testing;
using Mesh.Testing.Servers;
using Microsoft.Extensions.DependencyInjection;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class ServerPageTests(Browser browser) : ConsoleTest(browser)
{
    [SkippableFact]
    public async Task A_server_without_log_probabilities_is_added_chatted_with_and_removed()
    {
        const string Name = "<b>heron</b>";
        await using var server = (await StandInServer.StartAsync()).AsLmStudio();
        server.Models = [Name];
        Forget("400");
        var page = await OpenAsync();
        await page.EvaluateAsync("location.hash = 'models'");
        await page.Locator("#hub-name").FillAsync($"{server.Url}");
        await Button(page, "Add").ClickAsync();
        await Expect(page.Locator("#add-told")).ToContainTextAsync($"write server:{server.Url}");
        await page.Locator("#hub-name").FillAsync($"server:{server.Url}v1");
        await Button(page, "Add").ClickAsync();
        await Expect(page.Locator("#model-rows")).ToContainTextAsync("LM Studio with 1");
        await CheckAsync(page, "a server");

        await Button(page, $"Chat with {Name}").ClickAsync();
        Assert.False((await AskAsync(page, "Hi")).TryGetProperty("logprobs", out _));
        await Expect(page.Locator(".answer .text")).ToHaveTextAsync("The capital is Rome.");
        await Expect(page.Locator("#meter-text")).ToHaveTextAsync("15 of 1,024 tokens");

        await page.EvaluateAsync("location.hash = 'models'");
        await Button(page, $"Remove 127-0-0-1-{server.Url.Port}").ClickAsync();
        await Expect(page.Locator("#model-rows")).Not.ToContainTextAsync("heron");
    }

    [SkippableFact]
    public async Task The_switch_lets_two_servers_race_and_the_answer_tells_how_that_went()
    {
        await using var slow = (await StandInServer.StartAsync()).AsVllm();
        await using var quick = (await StandInServer.StartAsync()).AsVllm();
        var go = new TaskCompletionSource();
        slow.Routes[StandInServer.Chat] = call => call.StallAsync();
        quick.Routes[StandInServer.Chat] = async call =>
        {
            await go.Task;
            await call.DeltaAsync(new { reasoning = "Easy." });
            await call.AnswerAsync("42");
        };
        foreach (var (id, server) in new[] { ("slow", slow), ("quick", quick) })
            await Router.AskAsync("/mesh/experts", new { id, model_path = $"server:{server.Url}" });
        await Eventually.HoldsAsync(() => Router.Services.GetRequiredService<ModelDirectory>().Ready.Count(peer => peer.Card.IsOnServer) == 2);
        var page = await OpenAsync();
        await page.Locator("#model").SelectOptionAsync(StandInServer.Model);
        await page.Locator("#open-settings").ClickAsync();
        await page.GetByLabel("Race: idle machines").CheckAsync();
        await Screenshots.TakeAsync(page, "race-switch");
        await page.Keyboard.PressAsync("Escape");
        await page.Locator("#question").FillAsync("Hi");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("#loading")).ToContainTextAsync("If machines race");
        await Signals.UntilAsync(() => slow.Calls.Any(call => call.Path == StandInServer.Chat));
        go.SetResult();
        await Expect(page.Locator(".finish")).ToHaveTextAsync("Complete");
        await page.ReloadAsync();
        await page.Locator(".race summary").ClickAsync();
        await Expect(page.Locator(".race")).ToContainTextAsync(new Regex("The first of 2 samples.*quick.*shown.*Ended its reasoning"));
        await Screenshots.TakeAsync(page, "race");
        await CheckAsync(page, "a race");
    }

    [SkippableFact]
    public async Task A_request_that_is_sent_again_without_log_probabilities_starts_empty()
    {
        const string Thought = """data: {"choices":[{"delta":{"reasoning_content":"Hm."}}]}""";
        const string Refusal = """data: {"error":{"code":"unsupported_value","param":"logprobs"}}""";
        var page = await OpenAsync();
        await page.RouteAsync("**/v1/chat/completions", route => route.FulfillAsync(new()
        {
            Body = $"{Thought}\n\n{(route.Request.PostData!.Contains("logprobs") ? Refusal : "data: [DONE]")}\n\n",
        }));
        await AskAsync(page, "Hi");
        await Expect(page.Locator(".finish")).ToHaveTextAsync("Complete");
        await Expect(page.Locator(".thoughts p")).ToHaveTextAsync("Hm.");
    }
}
