using System.CommandLine;

namespace Mesh.Tool.Fieldprint;

/// <summary><c>mesh fieldprint</c>: how what experts answer is checked.</summary>
internal static class FieldprintVerb
{
    public static Command Create(Terminal terminal) =>
        new("fieldprint", "Calibrate and review audits of experts.") { CalibrateVerb.Create(terminal), JudgeVerb.Create(terminal), RecordVerb.Create(terminal) };
}
