namespace Mesh.Templates.Refusals;

/// <summary>What rendering may cost: templates come from files that strangers make.</summary>
public sealed record TemplateLimits
{
    /// <summary>Characters of the source.</summary>
    public int Source { get; init; } = 1 << 20;

    /// <summary>Nodes evaluated in one rendering.</summary>
    public long Steps { get; init; } = 4_000_000;

    /// <summary>Characters and elements made in one rendering, those that are thrown away included.</summary>
    public long Made { get; init; } = 64L << 20;

    /// <summary>Expressions, blocks and calls inside one another.</summary>
    public int Depth { get; init; } = 200;
}

/// <summary>Counts what a rendering costs and ends it in time.</summary>
internal sealed class Budget(TemplateLimits limits, CancellationToken cancellationToken)
{
    private const int LooksEvery = 4096;
    private long _steps, _made;
    private int _depth;

    public void Step()
    {
        if (++_steps > limits.Steps)
            throw new TemplateException($"It takes more than {limits.Steps} steps.");
        if (_steps % LooksEvery == 0)
            cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Before so many characters or elements are made.</summary>
    public void Make(long count)
    {
        if (count < 0 || (_made += count) > limits.Made)
            throw new TemplateException($"It makes more than {limits.Made} characters.");
    }

    public void Enter()
    {
        if (++_depth > limits.Depth)
            throw new TemplateException($"It calls itself more than {limits.Depth} times.");
    }

    public void Leave() => _depth--;
}
