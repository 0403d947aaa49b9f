namespace Mesh.Door;

/// <summary>What a door knows of an own machine. A host without this service has no router behind its door. Safe for concurrent use.</summary>
public interface IDoorMachine
{
    bool MayAnswerAlone { get; }

    /// <summary>False: no model is only here.</summary>
    bool HasOwnModels { get; }

    /// <summary>Whether the machine may answer for this model without the home. Null: the request names none.</summary>
    bool CanAnswer(string? model);

    /// <summary>Whether the name means a model of this machine that the home does not have under that name.</summary>
    bool IsOnlyHere(string model);

    /// <summary>Whether the machine has this model, but rests. Its owner still gets answers from it.</summary>
    bool WithholdsFromMesh(string? model) => false;

    /// <summary>Whether a halt can reach the machine now. Just after its start, this may wait for a few seconds.</summary>
    ValueTask<bool> IsConnectedAsync(CancellationToken cancellationToken);

    /// <summary>The door has lost the home, or has it again.</summary>
    void OnAlone(bool isAlone);
}
