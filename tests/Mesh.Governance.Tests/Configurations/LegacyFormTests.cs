using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Ledger.Entries;

namespace Mesh.Governance.Tests.Configurations;

/// <summary>The rules of 1a78f4b4 wrote this ledger: random votes, trials and halts, with a list of promotions that is mostly full.</summary>
public sealed class LegacyFormTests
{
    [Fact]
    public void A_released_ledger_replays_and_its_settings_would_be_written_in_typed_fields()
    {
        var (state, typed) = (GovernanceState.Empty, 0);
        foreach (var entry in Entries())
        {
            var before = state;
            state = state.Reduce(entry);
            if (entry.Type != EntryTypes.Configuration)
                continue;
            var body = entry.Body.Deserialize(GovernanceJson.Default.ConfigurationBody)!;
            var (stored, today) = (entry.Body.GetProperty("configuration").GetRawText(), before.Next(body.Stage, body.Proposal ?? body.Halt!));
            Assert.Equal(stored, Json(state.Configuration!));
            if (today.Voted is null)
            {
                Assert.Equal(stored, Json(today));
                continue;
            }
            typed++;
            Assert.Equal(today.Settings, body.Configuration.Settings.WithModels(body.Configuration.Tunings, body.Configuration.EnsembleVoters));
        }
        Assert.NotEqual(0, typed);
    }

    [Fact]
    public void A_released_ledger_has_no_grants_and_the_first_one_changes_only_the_extensions()
    {
        var before = Entries().Aggregate(GovernanceState.Empty, (state, entry) => state.Reduce(entry)).Configuration!;
        var after = Change.Of(new GrantTools("files", [ToolGrants.Everybody]), before).After;
        Assert.Empty(ToolGrants.In(before));
        Assert.Contains("""
            "extensions":{"tool-grants":{"files":["*"]}}
            """, Json(after));
        Assert.Equal(Json(before), Json(after with { Version = before.Version, Extensions = null }));
    }

    [Fact]
    public void A_released_version_gives_the_settings_that_the_release_read()
    {
        var read = Entries().Where(entry => entry.Type == EntryTypes.Configuration)
            .Select(entry => entry.Body.Deserialize(GovernanceJson.Default.ConfigurationBody)!.Configuration).First(c => c.Version == 41);
        var expected = $$"""
            {"voters":["qwen3-coder-30b-instruct"],"ensemble_voters":{"Pair:1=ü":["a","a-1"],"x y":["qwen3-coder-30b-instruct"]},
             "tunings":[{"expert":"a-1","keep_alive_seconds":656,"machines":["laptop","worker-1"]},
              {"expert":"qwen3-coder-30b-instruct","keep_alive_seconds":439,"context_length":94,"cache_type":"q8_0","machines":["laptop","worker-1"]}],
             "shared_memories":["{{0:x64}}","{{2:x64}}"],"alone":true}
            """;
        Assert.Equal(JsonSerializer.Deserialize(expected, GovernanceJson.Default.VotedSettings), read.Settings);
        Assert.All(read.Promotions, promotion => Assert.Equal("mail", promotion.Purpose));
    }

    private static string Json(MeshConfiguration configuration) =>
        CanonicalJson.Of(JsonSerializer.SerializeToElement(configuration, GovernanceJson.Default.MeshConfiguration));

    private static IEnumerable<LedgerEntry> Entries()
    {
        var file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Configurations", "format-20.jsonl.gz"));
        using var lines = new StreamReader(new GZipStream(file, CompressionMode.Decompress));
        while (lines.ReadLine() is { } line)
            yield return LedgerEntry.Parse(Encoding.UTF8.GetBytes(line));
    }
}
