using Mesh.Inference.Gguf;

namespace Mesh.Inference.Decoding;

/// <summary>What all lanes of a stage know of its chain. A link sets it before its first step.</summary>
internal sealed class StageRole(StageFacts facts, int width, CheckpointPlaces places)
{
    public StageFacts Facts => facts;

    /// <summary>Numbers in a row.</summary>
    public int Width => width;

    /// <summary>All stages keep their checkpoints at the same places, or going back in one would take the others back further.</summary>
    public CheckpointPlaces Places => places;

    /// <summary>Of the chain.</summary>
    public int Stages { get; set; } = 1;
}
