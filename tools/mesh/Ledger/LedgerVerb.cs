using System.CommandLine;

namespace Mesh.Tool.Ledger;

/// <summary><c>mesh ledger</c>: what happened, and that nobody changed it since.</summary>
internal static class LedgerVerb
{
    public static Command Create(Terminal terminal) => new("ledger", "Read and verify the ledger of decisions.")
    {
        VerifyVerb.Create(terminal), ProofVerb.Create(terminal), FindVerb.Create(terminal), TailVerb.Create(terminal), ExportVerb.Create(terminal), RecoverVerb.Create(terminal),
    };
}
