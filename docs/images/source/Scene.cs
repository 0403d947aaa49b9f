using System.Text.RegularExpressions;
using Mesh.Testing;
using Microsoft.Playwright;

namespace Pictures;

/// <summary>The computers and the browser's page of one picture.</summary>
internal sealed class Scene(string name, string model, IBrowser browser) : IAsyncDisposable
{
    private const int Width = 1280, MostBytes = 300_000;

    private readonly List<Computer> _computers = [];
    private IPage? _page;

    /// <summary>SmolLM2's file.</summary>
    public string Model => model;

    public Computer Add(long budget = 0)
    {
        _computers.Add(new(budget));
        return _computers[^1];
    }

    /// <summary>Opens a page of the console as the owner.</summary>
    public async Task<IPage> OpenConsoleAsync(Computer home, string link, int height)
    {
        var page = await OpenAsync(Regex.Match(await home.RunAsync("open", "--print"), @"http://\S+").Value, height);
        await Assertions.Expect(page.Locator("#status-text")).ToContainTextAsync("model");
        await page.Locator("#pages").GetByRole(AriaRole.Link, new() { Name = link, Exact = true }).ClickAsync();
        return page;
    }

    public async Task<IPage> OpenAsync(string address, int height)
    {
        _page = await browser.NewPageAsync(new()
        {
            ViewportSize = new() { Width = Width, Height = height },
            DeviceScaleFactor = 2,
            Locale = "en-US",
            TimezoneId = "UTC",
        });
        _page.SetDefaultTimeout((float)Computer.Limit.TotalMilliseconds);
        _page.PageError += (_, error) => Console.Error.WriteLine($"{name}: {error}");
        await _page.GotoAsync(address);
        return _page;
    }

    /// <param name="part">Null: all that the window shows.</param>
    /// <param name="stillHolds">For a state that passes. It throws if the picture came too late.</param>
    public async Task TakeAsync(ILocator? part = null, Func<Task>? stillHolds = null)
    {
        var page = _page ?? throw new InvalidOperationException("No page is open.");
        await page.Mouse.MoveAsync(0, 0);
        var picture = await (part?.ScreenshotAsync() ?? page.ScreenshotAsync());
        await (stillHolds?.Invoke() ?? Task.CompletedTask);
        var text = await (part ?? page.Locator("body")).InnerTextAsync();
        if (Array.Find([Checkout.Root, Path.GetTempPath()], text.Contains) is { } path)
            throw new InvalidOperationException($"The page shows {path}.");
        if (picture.Length > MostBytes)
            throw new InvalidOperationException($"It would have {picture.Length / 1000} kB, and {MostBytes / 1000} are allowed.");
        await File.WriteAllBytesAsync(Path.Combine(Checkout.Root, "docs", "images", $"{name}.png"), picture);
        Console.WriteLine($"{name}.png: {picture.Length / 1000} kB");
    }

    /// <summary>For a failure: the programs' last lines, and a picture of the page.</summary>
    public async Task<string> DescribeAsync()
    {
        var said = string.Join("\n\n", _computers.Select(computer => string.Join('\n', computer.Said.Split('\n').TakeLast(15))));
        if (_page is null || _page.IsClosed)
            return said;
        var file = Path.Combine(Checkout.Root, "artifacts", "screenshots", $"failed-{name}.png");
        await _page.ScreenshotAsync(new() { Path = file });
        return $"{said}\nThe page is in {file}.";
    }

    public async ValueTask DisposeAsync()
    {
        await (_page?.CloseAsync() ?? Task.CompletedTask);
        foreach (var computer in _computers)
            await computer.DisposeAsync();
    }
}
