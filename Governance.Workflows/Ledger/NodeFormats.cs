using System.Collections.Concurrent;
using System.Text.Json;
using System.Threading.Channels;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Files;

namespace Governance.Workflows.Ledger;

/// <summary>
/// The format that each node and machine last reported, which limits what may be written to the ledger. A file remembers those
/// that are away. If it is lost, they count as too old until they report again.
/// </summary>
internal sealed partial class NodeFormats : BackgroundService
{
    private const int MaxNames = 20, MaxFileBytes = 4 << 20;

    /// <summary>Thousands of machines may connect at once.</summary>
    private static readonly TimeSpan WriteInterval = TimeSpan.FromSeconds(1);

    /// <summary>By verifier key, because another machine may take a revoked one's name.</summary>
    private readonly ConcurrentDictionary<string, int> _formats = [];
    private readonly Channel<bool> _changed = Channel.CreateBounded<bool>(1);
    private readonly GovernanceLedger _ledger;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly string _path;

    public NodeFormats(GovernanceLedger ledger, IConfiguration settings, TimeProvider time, ILogger<NodeFormats> log)
    {
        (_ledger, _time, _log, _path) = (ledger, time, log, Path.Combine(GovernanceOptions.DataFolder(settings), "governance", "formats.json"));
        try
        {
            if (File.Exists(_path))
                _formats = new(JsonSerializer.Deserialize<Dictionary<string, int>>(TextFile.Read(_path, MaxFileBytes)) ?? []);
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException or JsonException)
        {
            LogFileFault(_path, fault.Message);
        }
    }

    /// <returns>Null: it has not been heard from.</returns>
    public int? Of(string name) => KeyOf(name) is { } key && _formats.TryGetValue(key, out var format) ? format : null;

    public void Record(string name, int format)
    {
        if (Of(name) == format || KeyOf(name) is not { } key)
            return;
        _formats[key] = format;
        _changed.Writer.TryWrite(true);
    }

    /// <exception cref="ActRefusedException">The change raises the format, and a node, machine or fleet is not known to read it.</exception>
    public void RequireReadable(MeshConfiguration before, MeshConfiguration after)
    {
        RequireFleetsRead(before, after);
        if (after.Format <= before.Format)
            return;
        string[] behind = [.. NamesIn(after).Where(name => !(Of(name) >= after.Format)).Select(name => Of(name) is null ? $"{name} (away)" : name)];
        var names = string.Join(", ", behind.Take(MaxNames)) + (behind.Length > MaxNames ? $" and {behind.Length - MaxNames} more" : "");
        if (behind.Length > 0)
            throw new ActRefusedException(ActCode.UpgradeNeeded, $"This change needs format {after.Format}. "
                + $"Upgrade and start these first: {names}. `mesh revoke NAME` removes a machine that is gone.");
    }

    /// <summary>A fleet at zero reports nothing, so the format that people recorded counts.</summary>
    private static void RequireFleetsRead(MeshConfiguration before, MeshConfiguration after)
    {
        var fleets = after.Fleets ?? [];
        // It cannot be lowered, so a mistyped number would turn this check off for good.
        if (fleets.FirstOrDefault(f => f.Format > DataFormat.Current && f.Format != before.FindFleet(f.Name)?.Format) is { } ahead)
            throw new ActRefusedException(ActCode.UpgradeNeeded,
                $"Governance knows formats up to {DataFormat.Current}. Upgrade it before you record format {ahead.Format} for the fleet '{ahead.Name}'.");
        if (fleets.Where(f => f.Format < after.Format).Select(f => f.Name).ToArray() is [_, ..] behind)
            throw new ActRefusedException(ActCode.UpgradeNeeded, $"This change needs format {after.Format}. "
                + $"Upgrade these fleets first: {string.Join(", ", behind)}. Then record it with `mesh fleet format NAME {after.Format}`.");
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var _ in _changed.Reader.ReadAllAsync(stoppingToken))
        {
            Save();
            // The loop saves the last reports before it stops.
            await Task.Delay(WriteInterval, _time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Save()
    {
        foreach (var revoked in _formats.Keys.Except(NamesIn(_ledger.State.Configuration!).Select(KeyOf).OfType<string>()))
            _formats.TryRemove(revoked, out _);
        try
        {
            DurableFile.Write(_path, JsonSerializer.SerializeToUtf8Bytes(_formats));
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            LogFileFault(_path, fault.Message);
        }
    }

    private static IEnumerable<string> NamesIn(MeshConfiguration mesh) => mesh.Nodes.Select(n => n.Name).Concat((mesh.Machines ?? []).Select(m => m.Name));

    private string? KeyOf(string name) =>
        _ledger.State.Configuration!.FindMachine(name)?.Key ?? _ledger.State.Configuration!.Nodes.FirstOrDefault(n => n.Name == name)?.Key;

    [LoggerMessage(LogLevel.Warning, "Cannot use {Path}, so a restart forgets the formats of machines that are away: {Reason}")]
    private partial void LogFileFault(string path, string reason);
}
