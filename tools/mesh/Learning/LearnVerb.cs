using System.CommandLine;
using Mesh.Tool.Learning.Comparison;

namespace Mesh.Tool.Learning;

/// <summary><c>mesh learn</c>: what the mesh learns from feedback.</summary>
internal static class LearnVerb
{
    public static Command Create(Terminal terminal) => new("learn", "Inspect and control learning from ratings.")
    {
        LearnStatusVerb.Create(terminal), ExportVerb.Create(terminal), ForgetVerb.Create(terminal), EvaluateVerb.Create(terminal),
        TableVerb.Create(terminal), CompareVerb.Create(terminal),
        PoolVerbs.Round(terminal), PoolVerbs.Undo(terminal), PoolVerbs.Expel(terminal), PoolVerbs.Readmit(terminal), PoisonVerb.Create(terminal),
    };
}
