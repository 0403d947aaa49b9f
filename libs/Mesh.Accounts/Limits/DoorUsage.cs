using System.Collections.Concurrent;

namespace Mesh.Accounts.Limits;

/// <summary>What each machine has taken through its door since this router started. Safe for concurrent use.</summary>
public sealed class DoorUsage
{
    private readonly ConcurrentDictionary<string, (long Requests, long PromptTokens, long Tokens)> _taken = [];

    /// <summary>Counts an answer, an embedding or a ranking.</summary>
    /// <param name="machine">Null: it came through no door.</param>
    public void Count(string? machine, long promptTokens, long tokens = 0)
    {
        if (machine is not null)
            _taken.AddOrUpdate(machine, (1, promptTokens, tokens), (_, sum) => (sum.Requests + 1, sum.PromptTokens + promptTokens, sum.Tokens + tokens));
    }

    public (long Requests, long PromptTokens, long Tokens) Of(string machine) => _taken.GetValueOrDefault(machine);
}
