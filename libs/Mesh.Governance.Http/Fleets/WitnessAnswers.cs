using System.Text.Json;
using Mesh.Governance.Http.Halts;
using Mesh.Governance.Http.Nodes;
using Mesh.Ledger.Checkpoints;

namespace Mesh.Governance.Http.Fleets;

/// <summary>Gives the witnesses' answers to the node, and decides from them whether the replica knows enough to serve. Safe for concurrent use.</summary>
internal sealed class WitnessAnswers(GovernedNode node)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (long Version, WitnessOrders? Orders)> _answers = [];

    /// <summary>The version at which a witness did not know this replica's key; 0: none, or a later answer did.</summary>
    private long _unlistedAt;
    private string? _fault;
    private volatile bool _hasJoined;

    public bool HasJoined => _hasJoined;

    /// <param name="question">The text that the replica signed.</param>
    /// <returns>Null: no witness of that name signed it, so only its receipts counted.</returns>
    /// <exception cref="JsonException">It is malformed.</exception>
    /// <exception cref="FormatException">It is malformed.</exception>
    public FleetNews? Take(string name, string question, SignedNews answer)
    {
        var news = JsonSerializer.Deserialize(answer.News, FleetJson.Default.FleetNews) ?? throw new JsonException("It is null.");
        // Receipts prove themselves, and may be what makes the sender a witness.
        var fault = Try(() =>
        {
            foreach (var receipt in news.Receipts ?? [])
                node.Configure(receipt);
        });
        if (node.Configuration!.Nodes.FirstOrDefault(n => n.Name == name) is not { } witness || !answer.IsFrom(witness, question))
            return null;
        lock (_gate)
        {
            _fault = fault is null ? _fault : $"This replica cannot run the mesh's configuration. {fault}";
            Count(name, news);
        }
        return news;
    }

    public bool HasOrdersOf(string name)
    {
        lock (_gate)
            return _answers.GetValueOrDefault(name).Orders is not null;
    }

    /// <summary>The halts in force here that a witness did not list.</summary>
    public string[] MissingAt(string name)
    {
        lock (_gate)
            return _answers.GetValueOrDefault(name).Orders is { } orders ? [.. node.Acts.Halts.Except(orders.Acts.Halts)] : [];
    }

    private void Count(string name, FleetNews news)
    {
        var configuration = node.Configuration!;
        if (news.Listed)
        {
            _answers[name] = (news.Configuration, news.Orders ?? _answers.GetValueOrDefault(name).Orders);
            // A poll that began before a revocation is still answered, with that very version and perhaps without its receipt.
            var isBehind = news.Configuration > configuration.Version;
            if (news.Configuration >= _unlistedAt && (isBehind ? news.Configuration > _unlistedAt || _fault is not null : node.IsKeyListed))
                _unlistedAt = 0;
        }
        else if (news.Configuration >= configuration.Version)
        {
            // It hears of no halts from now on, so it must ask a majority again.
            (_unlistedAt, _hasJoined) = (Math.Max(_unlistedAt, news.Configuration), false);
            _answers.Clear();
        }
        var answers = configuration.Nodes.Select(n => _answers.GetValueOrDefault(n.Name)).Where(a => a.Orders is not null).ToArray();
        node.TakeOrders([.. answers.Select(a => a.Orders!)]);
        // A witness that is behind sends a head that the newest witnesses did not sign. Another one's will do.
        if (news.Head is { } head)
            Try(() => node.Hear(SignedCheckpoint.Parse(head)));
        _hasJoined |= answers.Length >= configuration.Witnesses.Quorum && answers.All(a => a.Version <= configuration.Version);
        node.TakeStanding(_hasJoined, isUnlisted: _unlistedAt >= configuration.Version, _hasJoined ? null : _fault);
    }

    /// <returns>Why the node refused; null: it did not.</returns>
    private static string? Try(Action give)
    {
        try
        {
            give();
            return null;
        }
        catch (NodeRefusedException refused)
        {
            return refused.Message;
        }
    }
}
