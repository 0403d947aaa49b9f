using Router.Api.Tests.Features.Requests;

namespace Router.Api.Tests.Doors;

[Trait("Suite", "CI")]
public sealed class DoorTurnTests
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_door_takes_turns_with_those_who_ask_the_router(bool doorFloods)
    {
        await using var router = await RouterHost.StartAsync(settings: ["--Mesh:Router:MaxConcurrent=1", "--Mesh:Router:MaxChoices=1"]);
        await using var door = await DoorLine.StartAsync(router);
        var (script, person) = doorFloods ? (door.Client, router.Client) : (router.Client, door.Client);
        var (queue, asked) = (router.Pool.Queue, new List<Task<HttpResponseMessage>>());
        using (await queue.EnterAsync(1, default))
            foreach (var client in new[] { script, script, script, script, person })
            {
                asked.Add(client.BeginAsync("/v1/completions", $$""" "prompt":"Hi","max_tokens":{{(client == person ? 2 : 5)}} """));
                await queue.UntilAsync(() => queue.Waiting == asked.Count);
            }

        Assert.All(await Task.WhenAll(asked), response => response.EnsureSuccessStatusCode());

        Assert.InRange(router.Loop.Requests.ToList().FindIndex(request => request.MaxTokens == 2), 0, 1);
    }
}
