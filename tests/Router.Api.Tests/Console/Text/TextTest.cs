using Mesh.Testing;
using Microsoft.Playwright;

namespace Router.Api.Tests.Console.Text;

/// <summary>Tests that call the console's modules for text in its real page.</summary>
public abstract class TextTest(Browser browser) : ConsoleTest(browser)
{
    protected static string PathOf(string file) => Path.Combine(Checkout.Root, "tests", "Router.Api.Tests", "Console", "Text", file);

    protected async Task<IPage> OpenWithLibrariesAsync(ColorScheme scheme = ColorScheme.Light, int width = 1400, Uri? address = null)
    {
        var page = await OpenAsync(scheme, width, address: address);
        Skip.If(await page.EvaluateAsync<bool>("async () => (await import('/console/markdown/blocks.js')).notice !== ''"),
            "This build had no npm, so the console shows answers as they were written.");
        return page;
    }

    /// <summary>Shows a text, always in the same element, and waits for its colours and formulas.</summary>
    protected static async Task<ILocator> ShowAsync(IPage page, string text)
    {
        await page.EvaluateAsync("""
            async text => {
              const container = document.getElementById("shown") ?? document.body.appendChild(document.createElement("div"));
              container.id = "shown";
              (await import("/console/markdown/view.js")).show(container, text, []);
            }
            """, text);
        var shown = page.Locator("#shown:not([data-pending])");
        await shown.WaitForAsync(new() { State = WaitForSelectorState.Attached });
        return shown;
    }
}
