using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Serving.Answers;

/// <summary>How the generation of an answer ended.</summary>
public enum Ending
{
    Finished,
    /// <summary>By a fault of the mesh.</summary>
    Failed,
    /// <summary>Its reader left, it was stopped, or the request was at fault. That says nothing of the mesh.</summary>
    Abandoned,
}

/// <summary>Is told how one request goes, before its reader is. What it does must be quick and must not throw.</summary>
public interface IAnswerObserver
{
    /// <summary>Generation begins; <see cref="OnEnd"/> follows in every case.</summary>
    void OnStart(Completion completion) { }

    /// <summary>A replica is given the text outside the token loop: it reads the question for the gate, or scores a prompt.</summary>
    void OnRead(ExpertPeer replica) { }

    /// <summary>A replica begins to work on a choice. Calls for several choices may overlap.</summary>
    void OnAsked(ExpertPeer replica) { }

    /// <summary>Who listens to the token loop while it makes this choice. The choices of a request are made at the same time.</summary>
    /// <param name="completion">Each member of a consensus and each sample of a race has its own. <see cref="OnEnd"/> gets the one that is sent.</param>
    IChoiceObserver? Observe(Completion completion, CompletionChoice choice) => null;

    /// <summary>Only for a stream. Calls never overlap.</summary>
    void OnGrown(AnswerEvent.Grown grown) { }

    /// <param name="held">How long the request held its places in the queue.</param>
    void OnEnd(Completion completion, Ending ending, TimeSpan held) { }
}

/// <summary>Is told how one choice goes.</summary>
public interface IChoiceObserver : IGenerationObserver
{
    /// <summary>The choice has taken in this token, or has taken some back.</summary>
    void OnToken(in TokenEvent token) { }
}
