using System.Text.Json;
using Mesh.Bench.Hosting;
using Mesh.Bench.Running;
using Mesh.Testing;
using Microsoft.Playwright;

namespace Mesh.Bench.Pages;

internal static class ConsoleBench
{
    public const string Help = """
        Chromium opens the console of a real mesh, and a script in the page plays the answer's stream. The answer is an article with
        formulas, or one code block, list, table or paragraph. A mixed answer has a span for each token.
        tokens: 100 to 100000, default 10000. rate: at most so many tokens per second, 100 to 5000, default 500.
        CHROMIUM names the browser; default /usr/bin/chromium-headless-shell.
        Target: no task over 50 ms.
        """;

    private static readonly string[] Shapes = ["article", "code", "list", "table", "paragraph"];

    public static async Task<int> RunAsync(string[] args)
    {
        var (count, rate) = (args.Number(0, "tokens", 100, 100_000, 10_000), args.Number(1, "rate", 100, 5000, 500));
        var chromium = Arguments.File(Environment.GetEnvironmentVariable("CHROMIUM") ?? "/usr/bin/chromium-headless-shell");
        var script = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "bench", "Mesh.Bench", "Pages", "stream.js"));
        await using var mesh = await LiveMesh.StartAsync("embedded", "--Mesh:Governance:Enabled=false");
        await mesh.ExpertsReadyAsync();
        using var playwright = await Playwright.CreateAsync();
        await using var browser = await playwright.Chromium.LaunchAsync(new() { ExecutablePath = chromium, Args = ["--disable-gpu"] });

        var total = 0;
        Console.WriteLine("| answer | mixed | token spans | tasks over 50 ms | longest, ms |\n| --- | --- | --- | --- | --- |");
        foreach (var (shape, isMixed) in Shapes.SelectMany(shape => new[] { (shape, false), (shape, true) }))
        {
            await using var context = await browser.NewContextAsync(new() { ViewportSize = new() { Width = 1400, Height = 900 } });
            var page = await context.NewPageAsync();
            await page.GotoAsync(mesh.Router.BaseAddress!.ToString());
            var result = await page.EvaluateAsync<JsonElement>(script, new { shape, isMixed, count, rate })
                .WaitAsync(LiveMesh.Limit + TimeSpan.FromSeconds(10.0 * count / rate));
            var tasks = result.GetProperty("tasks").EnumerateArray().Select(task => task.GetDouble()).ToArray();
            var longest = tasks.Length > 0 ? $"{tasks.Max():0}" : "under 50";
            Console.WriteLine($"| {shape} | {(isMixed ? "yes" : "no")} | {result.GetProperty("spans")} | {tasks.Length} | {longest} |");
            total += tasks.Length;
        }
        Target.AtMost("Tasks over 50 ms", 0, total, "0");
        Target.Print();
        return 0;
    }
}
