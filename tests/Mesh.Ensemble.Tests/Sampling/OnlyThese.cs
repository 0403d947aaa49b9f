using Mesh.Contracts.Tokens;

namespace Mesh.Ensemble.Tests.Sampling;

internal sealed class OnlyThese(params int[] tokens) : ITokenConstraint
{
    public List<int> Accepted { get; } = [];
    public bool Allows(int token) => tokens.Contains(token);
    public ReadOnlySpan<int> Propose() => tokens;
    public void Accept(int token) => Accepted.Add(token);
}
