using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Sampling;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Tells experts how the session's tokens are drawn, so that they can foresee them. Whoever knows the noise can shape its distribution to win
/// draws. So an untrusted machine gets none, and foresees the most probable token.
/// </summary>
internal sealed class SharedSampling(GenerationRequest request, SessionRouting routing, SessionText text, TokenChoice choice)
{
    /// <summary>Without the noise and with it, and for each length of an expert's own prompt.</summary>
    private readonly Dictionary<(bool GetsNoise, int Shift), ((int Epoch, MixMode Mix, int Size) Of, byte[] Bytes)> _settings = [];

    private byte[]? _form;

    /// <summary>Empty for free text, and where the constraint cannot be told.</summary>
    private byte[] Form => _form ??=
        choice.Sampler.IsConstrained && request.WriteConstraint?.Invoke() is { Length: <= StepSampling.MaxFormBytes } form ? form : [];

    /// <summary>Whether it can foresee every draw from its own distribution. After a slide, it lacks the tokens that left the window.</summary>
    public bool IsKnownTo(ExpertPeer peer) => peer.Card.MaxCredit > 0 && (GetsNoise(peer) || !request.Sampling.IsRandom())
        && (text.Epoch == 0 || !request.Sampling.LooksBack()) && (!choice.Sampler.IsConstrained || (text.Epoch == 0 && Form.Length > 0));

    /// <summary>Adds it to a step that has its position and continuation.</summary>
    public void Share(Lane lane)
    {
        var (step, getsNoise) = (lane.Request, GetsNoise(lane.Peer));
        if (lane.Peer.Card.MaxCredit <= 0)
        {
            if (getsNoise)
                (step.DraftTemperature, step.DraftKey) = (Math.Min(request.Sampling.Temperature, StepLimits.Temperature), choice.Key(text.Epoch));
            return;
        }
        if (step.Position == 0 && request.Pace is null && Form.Length > 0)
            step.Sampling.Form = Form;
        if (step.Continuation == 0 && step.Sampling.Form is null)
            return;
        step.Sampling.Settings = SettingsOf(getsNoise, shift: text.Epoch == 0 ? lane.Translation?.Excess ?? 0 : 0);
        step.Sampling.MirostatLimit = choice.Sampler.MirostatLimit;
    }

    private bool GetsNoise(ExpertPeer peer) => routing.Options.CoupledDrafts && peer.Standing.IsOwn;

    /// <param name="shift">The expert has the answer so many positions later.</param>
    private byte[] SettingsOf(bool getsNoise, int shift)
    {
        var now = (text.Epoch, routing.Options.Mix, text.Vocabulary.Size);
        if (_settings.TryGetValue((getsNoise, shift), out var known) && known.Of == now)
            return known.Bytes;
        var settings = new DrawSettings(
            getsNoise ? request.Sampling : request.Sampling with { Temperature = 0, Xtc = null, DynamicTemperature = null }, now.Mix, now.Size,
            Math.Max(text.Epoch > 0 ? text.Anchor : 0, text.Count - text.Answered) + shift,
            getsNoise ? TokenRace.Shift(choice.Key(text.Epoch), shift) : 0,
            getsNoise ? choice.Sampler.Coin : 0, choice.Sampler.IsConstrained && text.Epoch == 0);
        return (_settings[(getsNoise, shift)] = (now, settings.Write())).Item2;
    }
}
