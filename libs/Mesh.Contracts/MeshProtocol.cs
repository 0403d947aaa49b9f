using System.Globalization;

namespace Mesh.Contracts;

/// <summary>The one protocol that all programs of a mesh speak. It is checked where they connect, so no other code asks what a peer can do.</summary>
public static class MeshProtocol
{
    /// <summary>Raise it with every change on the wire that a program with this number would misread.</summary>
    public const int Number = 2;

    /// <summary>Has the sender's number. A response has it if the request had.</summary>
    public const string Header = "x-mesh-protocol";

    /// <summary>Of a refusal.</summary>
    public const string Code = "upgrade_needed";

    /// <summary>What <see cref="Mismatch"/> calls these programs, on both sides of a connection.</summary>
    public const string Command = "the `mesh` command", Running = "the running mesh", Home = "the mesh's home";

    public static string Text { get; } = Number.ToString(CultureInfo.InvariantCulture);

    /// <returns>0: it names no number.</returns>
    public static int Parse(string? header) => int.TryParse(header, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <inheritdoc cref="Parse"/>
    public static int Of(HttpResponseMessage response) => Parse(response.Headers.TryGetValues(Header, out var values) ? values.First() : null);

    /// <summary>The sentence that says which of two programs to upgrade. Null: the peer speaks this protocol.</summary>
    /// <param name="number">The peer's; 0 if it names none.</param>
    /// <param name="peer">Its name within a sentence, such as <c>the worker 'worker-1'</c>.</param>
    /// <param name="self">Likewise, of this program.</param>
    public static string? Mismatch(int number, string peer, string self) =>
        number == Number ? null : number < Number ? Upgrade(peer, number, self, Number) : Upgrade(self, Number, peer, number);

    private static string Upgrade(string older, int has, string newer, int needs) =>
        $"Upgrade {older}: it speaks an older protocol than {newer} ({has}, not {needs}), so install the same release and start it again.";
}
