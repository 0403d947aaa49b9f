using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using static Microsoft.Playwright.Assertions;

namespace Router.Api.Tests.Console;

[Trait("Suite", "Full")]
public sealed class AloneTests(Browser browser) : ConsoleTest(browser)
{
    private static readonly PathString[] OfTheHome = ["/mesh/memories", "/mesh/feedback", "/mesh/learning", "/mesh/labels", "/governance"];

    private volatile bool _isAlone = true;

    [SkippableFact]
    public async Task The_chat_works_and_shows_one_line_while_the_machine_answers_alone()
    {
        Forget("503");
        var page = await OpenAsync(width: 390);
        await AskAsync(page, "Hi");
        await Expect(page.Locator(".answer")).ToContainTextAsync(Loop.Answer);
        await Expect(page.Locator("#alone")).ToContainTextAsync("answers alone");
        await Expect(page.Locator("#failure")).ToBeEmptyAsync();
        await CheckAsync(page, "alone");
        await Button(page, "Good answer").ClickAsync();
        await Expect(page.Locator(".tools .outcome")).ToContainTextAsync("out of reach");
        _isAlone = false;
        await Expect(page.Locator("#alone")).ToBeHiddenAsync();
    }

    protected override void Map(WebApplication app) => app.Use((context, next) =>
    {
        if (!_isAlone)
            return next(context);
        context.Response.Headers["x-mesh-alone"] = "true";
        var error = new { code = "mesh_unreachable", message = "The mesh is out of reach." };
        return OfTheHome.Any(context.Request.Path.StartsWithSegments)
            ? Results.Json(new { error }, statusCode: 503).ExecuteAsync(context) : next(context);
    });
}
