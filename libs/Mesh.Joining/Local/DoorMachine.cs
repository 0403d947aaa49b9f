using Mesh.Contracts.Experts;
using Mesh.Door;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Members;
using Mesh.Joining.Lending;

namespace Mesh.Joining.Local;

/// <inheritdoc cref="IDoorMachine"/>
/// <param name="connectedFor">How long the machine has had a tunnel. Null: no halt can reach it now.</param>
internal sealed class DoorMachine(
    IOwnMachine machine, MachineModels models, ILocalRouter router, Func<TimeSpan?> connectedFor, Action<string> say, TimeProvider time) : IDoorMachine
{
    /// <summary>A machine dials its gateways a moment after its door has opened.</summary>
    private static readonly TimeSpan DialTime = TimeSpan.FromSeconds(5), DialPause = TimeSpan.FromMilliseconds(50);

    /// <summary>In which the home's router notices that this machine is back.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(15);

    private readonly long _began = time.GetTimestamp();

    public required MachineRest Rest { get; init; }

    public bool MayAnswerAlone => machine.MayAnswerAlone;

    public bool HasOwnModels => models.HasOwn;

    public bool CanAnswer(string? model) => machine is { MayAnswerAlone: true, Node.IsHalted: false } && router.Find(model).Count > 0;

    public bool WithholdsFromMesh(string? model) => Rest.IsResting && !machine.Node.IsHalted && router.Find(model).Count > 0;

    public async ValueTask<bool> IsConnectedAsync(CancellationToken cancellationToken)
    {
        while (!machine.MayAnswerAlone && connectedFor() is null && time.GetElapsedTime(_began) < DialTime)
            await Task.Delay(DialPause, time, cancellationToken);
        return connectedFor() is not null;
    }

    public void OnAlone(bool isAlone)
    {
        if (machine.MayAnswerAlone)
            say(isAlone ? $"The mesh '{machine.MeshName}' cannot be reached. This machine answers alone, from the models that it has."
                : $"The mesh '{machine.MeshName}' answers again.");
    }

    /// <summary>The home knows no Modelfile, ensemble or further name of this machine's own models.</summary>
    public bool IsOnlyHere(string name)
    {
        var plain = NamedModel.Plain(name);
        if (!models.HasOwn || plain == "mesh"
            || models.Membership.Ensembles.Any(one => one.Aliases.Append(one.Name).Contains(plain, StringComparer.OrdinalIgnoreCase)))
            return false;
        var experts = router.Find(name);
        return models.All.Any(model => model.Origin == ModelOrigin.Own && experts.Any(id => IsOf(model, id)) && model.Replica?.Value != plain
            && !IsAtHome(model));

        bool IsAtHome(MachineModel model) => model.Spec.Tags.Count == 0 && (machine.IsUsedByHome(model.Spec.Id) || connectedFor() > SettleTime)
            && models.NamingOf(model)?.Names.Contains(plain, StringComparer.OrdinalIgnoreCase) == true;

        static bool IsOf(MachineModel model, ExpertId id) => id == model.Spec.Id || (model.IsServer && Machine.IsOf(model.Spec.Id.Value, id));
    }
}
