namespace Mesh.Ensemble.TokenLoop;

/// <summary>Lets a generation give its room to another one between two rounds. It goes on later where it stopped.</summary>
public interface IGenerationPause
{
    /// <summary>Asked after each round, so it must be quick and allocate nothing. True: the experts are freed, and <see cref="PauseAsync"/> follows.</summary>
    bool IsDue();

    /// <summary>Completes when the generation may go on.</summary>
    Task PauseAsync(CancellationToken cancellationToken);
}
