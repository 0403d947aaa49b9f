using Mesh.Tool.Client;

namespace Mesh.Tool.Pulling;

/// <summary>Offers the embedding model that a router suggests with the first correction.</summary>
internal static class EmbedderOffer
{
    /// <summary>The correction is stored by now, so a pull that fails is only a note.</summary>
    /// <param name="name">Null: the router suggests none.</param>
    public static async Task MakeAsync(string? name, GovernanceClient router, Terminal terminal, bool mayAsk, CancellationToken cancellationToken)
    {
        // A router must not name a file of this machine.
        if (name?.StartsWith("hf:", StringComparison.Ordinal) != true)
            return;
        terminal.Say($"Without an embedding model, only close wordings find a memory. To add one: mesh pull {name}");
        if (!mayAsk || !await terminal.ConfirmAsync("Download it now?", cancellationToken))
            return;
        try
        {
            if (await new ModelPull(new(router, null, terminal), terminal).EnsureAsync(GivenModel.Read(name, terminal.Variable), cancellationToken) is { } expert)
                terminal.Say($"The mesh now finds memories with {expert.Called}.");
        }
        catch (ToolException fault)
        {
            terminal.Say($"The correction is stored, but the model was not added: {fault.Message}");
        }
    }
}
