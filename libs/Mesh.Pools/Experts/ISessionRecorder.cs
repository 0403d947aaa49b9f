using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;

namespace Mesh.Pools.Experts;

/// <summary>Says whose sessions are written down, so that they can be audited.</summary>
public interface ISessionRecorder
{
    /// <summary>For one connection to the expert. Null: nobody checks this one.</summary>
    ISessionRecords? RecordsOf(ExpertId expert);
}

/// <summary>The records of one connection to an expert, until its worker has signed them. Safe for concurrent use.</summary>
public interface ISessionRecords
{
    /// <summary>False: the worker has said that it signs nothing.</summary>
    bool AreSigned { get; set; }

    /// <summary>Sends the step and writes it down.</summary>
    /// <returns>Bytes on the wire.</returns>
    int Ask(FrameSender sender, StepRequest request);

    /// <param name="reply">As it came, without the frame's header.</param>
    void Answer(ReadOnlySpan<byte> reply);

    /// <summary>A reply that came ahead has answered a step.</summary>
    /// <param name="request">As <see cref="StepCodec.WriteAhead"/> writes it.</param>
    void Accept(SessionId session, ReadOnlySpan<byte> request, ReadOnlySpan<byte> reply);

    /// <summary>The worker has signed what it answered in a session that was released.</summary>
    void Sign(SessionId session, string note);

    /// <summary>The session has ended.</summary>
    void Release(SessionId session);

    /// <summary>What is left will not be signed.</summary>
    void Close();
}
