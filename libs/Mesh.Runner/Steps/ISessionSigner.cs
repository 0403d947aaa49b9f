using Mesh.Contracts.Steps;

namespace Mesh.Runner.Steps;

/// <summary>Signs what one stream answers. The runner's host has the key.</summary>
public interface ISessionSigner
{
    /// <summary>Sends the slot's reply. A head is about all answers that went out before it, and no others.</summary>
    void Answer(StepSlot slot);

    /// <param name="onSent">Called when the head is on its way.</param>
    /// <returns>False: nothing was answered in the session, so it gets no head.</returns>
    bool End(SessionId session, Action? onSent);
}
