namespace Mesh.Inference.Decoding;

/// <summary>Where the hidden states of a stage's step come from and go to. They have one row for each position. Only the decode thread calls it.</summary>
internal interface IStageStep
{
    /// <summary>The first position whose row the next stage needs. Null at the last stage.</summary>
    int? WantedFrom { get; }

    /// <summary>The step cannot go past this position yet: its input has not come, or the next stage has no room. It never falls.</summary>
    int Limit { get; }

    /// <summary>After admission and after each batch. It needs no input before <paramref name="next"/> any more.</summary>
    void OnAdvanced(int next);

    void Read(int position, Span<float> row);

    /// <returns>False: the row has a value that is no finite number.</returns>
    bool Write(int position, ReadOnlySpan<float> row);
}
