using System.Text.Json.Nodes;
using Mesh.Tool.Tests.Governance;
using Router.Api.Tests.Admin;
using Router.Api.Tests.Features.Requests;

namespace Router.Api.Tests.Commands;

public sealed class RequestsCommandTests
{
    [Fact]
    public async Task The_wait_for_an_absent_machine_is_no_reading_and_why_names_it()
    {
        await using var router = await RouterHost.StartAsync();
        WhyTests.AddTakenOver(router);
        Assert.Matches(@"smol +desktop +30 .* A{12}RW{3} +taken over from 'laptop'", await RunAsync("requests"));
        Assert.Matches(@"machine  desktop\s+waiting  3.0 s for 'laptop'[^!]*reading  250 ms", await RunAsync("why", "chatcmpl-moved"));
        var summary = await RunAsync("why");
        Assert.Contains("'laptop' stopped answering, and 'desktop' took over 1 answer", summary);
        Assert.DoesNotContain("No avoidable", summary);
        Assert.Equal("takeover", (string?)JsonNode.Parse(await RunAsync("why", "--json"))!["troubles"]![0]!["kind"]);

        async Task<string> RunAsync(params string[] words) => (await new CommandLine($"{router.Address}", "").RunAsync(words)).Output;
    }

    [Fact]
    public async Task A_running_request_is_listed_cancelled_and_then_shown_as_cancelled()
    {
        await using var router = await RouterHost.SharedAsync();
        router.Loop.Stall();
        var asked = router.Client.BeginAsync();
        var id = (await router.Client.ListedAsync()).Id;
        Assert.Matches($@"{id} +- +alpha +running .* 3\s", (await RunAsync("--running")).Output);
        Assert.Equal(id, (string?)JsonNode.Parse((await RunAsync("--running", "--json")).Output)!["requests"]![0]!["id"]);

        Assert.Matches($"Cancelled {id} for 'alpha' after .* and 3 tokens.", (await RunAsync("cancel", id[..10])).Output);

        await RouterHost.ErrorAsync(await asked, 499);
        Assert.Equal("No request runs or waits.", (await RunAsync("--running")).Line);
        Assert.Contains("cancelled by an admin", (await RunAsync("--limit", "1")).Output);
        var again = await RunAsync("cancel", id, "--json");
        Assert.Equal(ExitCode.Refused, again.Code);
        Assert.Contains("It may have ended already", again.Error);
        Assert.Equal(ExitCode.Usage, (await RunAsync("cancel", "..")).Code);
        Assert.Equal(ExitCode.Usage, (await RunAsync("--running", "--slowest")).Code);

        Task<Ran> RunAsync(params string[] words) => new CommandLine($"{router.Address}", "").RunAsync(["requests", .. words]);
    }
}
