namespace Mesh.Contracts.Experts;

/// <summary>What keeps an expert's context from being longer. Numbers are the wire format.</summary>
public enum ContextLimit
{
    /// <summary>It is the model's own.</summary>
    Model = 0,
    /// <summary><c>Mesh:Inference:MaxContext</c>.</summary>
    Setting = 1,
    /// <summary><see cref="ExpertSpec.ContextLength"/>.</summary>
    Entry = 2,
    Memory = 3,
    /// <summary>The default where the whole context takes its memory at once.</summary>
    Default = 4,
    /// <summary><see cref="Steps.StepLimits.Tokens"/>.</summary>
    Protocol = 5,
}
