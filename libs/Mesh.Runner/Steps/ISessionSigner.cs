using Mesh.Contracts.Steps;

namespace Mesh.Runner.Steps;

/// <summary>Signs what one stream answers. The runner's host has the key.</summary>
public interface ISessionSigner
{
    /// <summary>Sends the slot's reply. A head is about all answers that went out before it, and no others.</summary>
    /// <remarks>One that was computed ahead counts only once the router has accepted it.</remarks>
    void Answer(StepSlot slot);

    /// <param name="length">See <see cref="StepCredit.Accepted"/>.</param>
    void Accept(SessionId session, int length);

    /// <param name="onSent">Called when the head is on its way.</param>
    /// <returns>False: nothing was answered in the session, so it gets no head.</returns>
    bool End(SessionId session, Action? onSent);
}
