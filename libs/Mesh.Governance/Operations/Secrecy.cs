using Mesh.Governance.Acts;
using Mesh.Platform.Keys;

namespace Mesh.Governance.Operations;

/// <summary>
/// What people sign is read by everybody, for ever: no key may be in it. Checked where an act is made and where it comes in, not by the rules of the ledger: one that holds a key already
/// has to be read all the same.
/// </summary>
public static class Secrecy
{
    /// <param name="text">Of an act or an operation, in canonical JSON.</param>
    /// <exception cref="ActRefusedException">It holds an API key or a private key; the message does not.</exception>
    public static void Check(string text)
    {
        if (Secrets.AreIn(text))
            throw new ActRefusedException(ActCode.Invalid,
                "It contains an API key or a private key, which would stay readable in the ledger forever. Refer to an API key by its name, as the router's `keys list` shows it.");
    }
}
