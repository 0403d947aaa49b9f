using System.Collections.Concurrent;

namespace Router.Api.Http.Security;

/// <summary>What each machine has taken through its door since this router started. Safe for concurrent use.</summary>
internal sealed class DoorUsage
{
    private readonly ConcurrentDictionary<string, (long Requests, long PromptTokens, long Tokens)> _taken = [];

    /// <summary>Counts an answer, an embedding or a ranking, if it came through a door.</summary>
    public static void Count(HttpContext context, int promptTokens, int tokens = 0)
    {
        if (DoorRequests.MachineOf(context) is { } machine)
            context.RequestServices.GetRequiredService<DoorUsage>().Add(machine, promptTokens, tokens);
    }

    private void Add(string machine, long promptTokens, long tokens) =>
        _taken.AddOrUpdate(machine, (1, promptTokens, tokens), (_, sum) => (sum.Requests + 1, sum.PromptTokens + promptTokens, sum.Tokens + tokens));

    public (long Requests, long PromptTokens, long Tokens) Of(string machine) => _taken.GetValueOrDefault(machine);
}
