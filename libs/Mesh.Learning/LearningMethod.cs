using System.Text.Json.Serialization;

namespace Mesh.Learning;

/// <summary>What turns feedback into a preference for experts.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<LearningMethod>))]
public enum LearningMethod
{
    /// <summary>Feedback is kept and changes nothing.</summary>
    [JsonStringEnumMemberName("off")]
    Off,
    /// <summary>A ridge regression for each expert.</summary>
    [JsonStringEnumMemberName("regression")]
    Regression,
    /// <summary>The feedback on the most similar questions.</summary>
    [JsonStringEnumMemberName("memories")]
    Memories,
    /// <summary>A few of many evolving agents.</summary>
    [JsonStringEnumMemberName("swarm")]
    Swarm,
    /// <summary>Agents and memories together.</summary>
    [JsonStringEnumMemberName("swarm_memories")]
    SwarmMemories,
}
