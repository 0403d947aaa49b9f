using Mesh.Testing;
using Microsoft.Playwright;

namespace Router.Api.Tests.Console;

/// <summary>Pictures for people to look at, in <c>artifacts/screenshots</c>.</summary>
internal static class Screenshots
{
    public static Task TakeAsync(IPage page, string name) =>
        page.ScreenshotAsync(new() { Path = Path.Combine(Checkout.Root, "artifacts", "screenshots", $"{name}.png"), FullPage = true });
}
