using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Platform.Files;
using Mesh.Testing;

namespace Mesh.Ensemble.Tests.Gating;

public sealed class QuestionMapTests : IDisposable
{
    private readonly string _path = Path.Combine(Path.GetTempPath(), $"gate-{Guid.NewGuid():N}.json");

    /// <summary>A session whose question gave each expert this probability. The first is the reader.</summary>
    internal static RoutingSnapshot Routing(EnsembleOptions options, params (string Expert, double Chance)[] experts)
    {
        var gate = Gate([.. experts.Select(e => e.Expert)]);
        return new(options, gate) { Question = gate.Read([.. experts.Select(e => (float)Math.Log(e.Chance))]) };
    }

    [Fact]
    public void Scores_are_log_probabilities_with_a_floor_that_is_higher_for_the_reader()
    {
        var gate = Gate("base", "sums", "unix", "words");
        var unsure = gate.Read([0, MathF.Log(30), MathF.Log(60), MathF.Log(9)]);
        Assert.Equal(Math.Log(2), unsure.Of("unix") - unsure.Of("sums"), 0.01);
        var sure = gate.Read([0, 1e6f, 0, 0]);
        Assert.Equal(Math.Log(2000), sure.Of("sums"), 0.01);
        Assert.Equal(Math.Log(40), sure.Of("base"), 0.01);
        Assert.Equal((0, 0), (sure.Of("unix"), sure.Of("stranger")));
        Assert.Contains("a different model", Assert.Throws<ArgumentException>(() => gate.Read([1, 2])).Message);
    }

    [Fact]
    public void The_map_is_saved_and_loaded_without_a_table_of_tokens()
    {
        var gate = Gate("base", "unix");
        gate.Save(_path, null);
        var loaded = GateModel.Load(_path, TextFile.Read);
        Assert.Equal((0, "base", 0.9, gate.Hash), (loaded.VocabularySize, loaded.Question!.Reader, loaded.Question.AskedShare, loaded.Hash));
        Assert.Equal(gate.Read([0, 1]).Of("unix"), loaded.Read([0, 1]).Of("unix"));
        Assert.NotEqual(gate.Hash, Gate("base", "unix", "words").Hash);
    }

    [Fact]
    public void A_file_of_version_6_has_no_probe_for_tasks_and_keeps_its_version()
    {
        var file = JsonNode.Parse(File.ReadAllText(Path.Combine(Checkout.Root, "models", "smollm2", "gate.json")))!;
        Assert.Equal(GateModel.TaskVersion, (int)file["version"]!);
        file["question"]!["profile"]!["messages"]!.AsObject().Remove("tasks");
        file["version"] = 6;
        var loaded = GateModel.Load("old", (_, _) => file.ToJsonString());
        Assert.Null(loaded.Question!.Profile!.Messages!.Tasks);
        loaded.Save(_path, loaded.TrainedOn);
        Assert.True(JsonNode.DeepEquals(file, JsonNode.Parse(File.ReadAllText(_path))));
    }

    [Fact]
    public void A_file_of_version_1_is_read_and_written_as_it_was()
    {
        const string Old = """
            {
              "version": 1,
              "tokenizer": "toy",
              "experts": [
                "left"
              ],
              "biases": [
                0.25
              ],
              "tokenDecay": 0.5,
              "evidenceDecay": 0.9,
              "evidenceWeight": 0.7,
              "trainedOn": null,
              "weights": "ADwAwA=="
            }
            """;
        File.WriteAllText(_path, Old);
        var loaded = GateModel.Load(_path, TextFile.Read);
        Assert.Equal((null, 1f, -2f), (loaded.Question, loaded.Of(0)[0], loaded.Of(1)[0]));
        Assert.Null(Gates.Create(new(), loaded, "toy").AskedShare);
        loaded.Save(_path, null);
        Assert.Equal(Old.ReplaceLineEndings(), File.ReadAllText(_path).ReplaceLineEndings());
    }

    [Theory]
    [InlineData("\"version\": 3", "\"version\": 1", "version 3")]
    [InlineData("\"reader\": \"base\"", "\"reader\": \"nobody\"", "reader")]
    [InlineData("\"reader\": \"base\"", "\"reader\": null", "reader")]
    [InlineData("\"askedShare\": 0.9", "\"askedShare\": 0", "share")]
    [InlineData("\"weights\": \"AACA", "\"weights\": \"AAAAAACA", "does not match")]
    [InlineData("\"weights\": \"AACAPw", "\"weights\": \"AACAfw", "out of range")]
    public void A_map_with_one_value_out_of_range_is_refused_with_the_reason(string old, string replacement, string reason)
    {
        Gate("base", "unix").Save(_path, null);
        var text = File.ReadAllText(_path);
        Assert.Contains(old, text);
        File.WriteAllText(_path, text.Replace(old, replacement));
        Assert.Contains(reason, Assert.Throws<InvalidDataException>(() => GateModel.Load(_path, TextFile.Read)).Message);
    }

    [Fact]
    public void A_readers_profile_makes_it_version_6_and_a_file_of_version_3_has_none()
    {
        var old = Gate("base", "unix");
        old.Save(_path, null);
        Assert.Contains("\"version\": 3", File.ReadAllText(_path));
        Assert.Null(GateModel.Load(_path, TextFile.Read).Question!.Profile);

        var map = old.Question! with { Profile = ReaderProfile.Of([[1, 0], [0.5f, -0.5f]], new(new([0, 0, 0], new byte[96]), new([0, 1, 0], new byte[48]))) };
        new GateModel("toy", old.Experts, [], old.Biases, 0, 0.999, 1, map).Save(_path, null);
        var (text, loaded) = (File.ReadAllText(_path), GateModel.Load(_path, TextFile.Read));
        Assert.Contains("\"version\": 6", text);
        Assert.Equal([[1, 0], [0.5f, -0.5f]], loaded.Question!.Profile!.States());
        Assert.Equal(Math.E / (2 + Math.E), loaded.Question.Profile.Messages!.KindsOf(new([[1, 0]], []))[(int)MessageKind.FollowUp], 1e-6);
        File.WriteAllText(_path, text.Replace("\"width\": 2", "\"width\": 1"));
        Assert.Contains("profile", Assert.Throws<InvalidDataException>(() => GateModel.Load(_path, TextFile.Read)).Message);
    }

    [Fact]
    public void Where_the_question_was_not_read_the_evidence_decides() => Assert.IsType<EvidenceGate>(Gates.Create(new(), Gate("base", "unix"), "toy"));

    public void Dispose() => File.Delete(_path);

    /// <summary>Its state is the logits themselves.</summary>
    private static GateModel Gate(params string[] experts)
    {
        float[] identity = [.. experts.SelectMany(row => experts.Select(column => row == column ? 1f : 0))];
        var none = new float[experts.Length];
        return new("toy", experts, [], none, 0, 0.999, 1, new(experts[0], 0.9, none, MemoryMarshal.AsBytes(identity.AsSpan()).ToArray()));
    }
}
