using System.Text.Json;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.EndToEnd.Tests.Images;

/// <summary>A default model that reads only text, and tiny models of other families that see. The ensemble "both" has two with one projector, and one without.</summary>
public abstract class SeeingMesh(string transport, TemporaryFolder folder)
    : JoinableMesh("embedded", TwoPorts(), "127.0.0.1", transport, $"--Mesh:Models={folder.Path}/models.json", "--Mesh:Gpu=off")
{
    private string? _missing;

    public override string? Missing => _missing;

    protected override int ReadyExperts => 1;

    protected override bool IsServed => true;

    public override async Task InitializeAsync()
    {
        try
        {
            object[] experts =
            [
                new { name = "arithmetic", path = JoinedProcess.Model },
                .. new[] { "qwen35", "qwen3vl", "gemma3", "gemma4" }.Select(name => new { name, path = TodayModels.Path(name), projector = TodayModels.Projector(name) }),
                new { name = "sibling", path = TodayModels.Path("gemma3", seed: 2), projector = TodayModels.Projector("gemma3") },
                new { name = "misfit", path = TodayModels.Path("gemma3", seed: 3), projector = TodayModels.Projector("qwen35") },
            ];
            var ensembles = new[] { new { name = "both", experts = new[] { "misfit", "gemma3", "sibling" } } };
            await File.WriteAllTextAsync(Path.Combine(folder.Path, "models.json"), JsonSerializer.Serialize(new { experts, ensembles }));
        }
        catch (SkipException skip)
        {
            _missing = skip.Message;
        }
        await base.InitializeAsync();
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        folder.Dispose();
    }
}

public sealed class SeeingOverStreams() : SeeingMesh("direct", new());

public sealed class SeeingOverActors() : SeeingMesh("actor", new());
