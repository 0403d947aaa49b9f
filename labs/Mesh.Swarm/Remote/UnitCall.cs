using System.Text.Json.Serialization;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Remote;

public enum UnitKind { Broker, Agent, Shard }

/// <summary>The methods of the three kinds of unit.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<UnitMethod>))]
public enum UnitMethod { Ask, Learn, Revise, Forget, Bequeath, Bear, Die, Describe, Recall, Keep, Count, Sample, Report }

/// <summary>A call of a unit in another process.</summary>
/// <param name="Options">The caller's. They go with every call, so hosts have no settings that could differ from them.</param>
/// <param name="Message">Written by <see cref="SwarmJson"/>, as the reply is.</param>
public sealed record UnitCall(UnitMethod Method, SwarmOptions Options, byte[] Message);

/// <summary>Brings a call to the <see cref="HostedUnit"/> of that kind and number, and returns its reply. The broker's number is 0.</summary>
public delegate Task<byte[]> UnitTransport(UnitKind kind, int number, UnitCall call, CancellationToken cancellationToken);

/// <summary>The names that units have as virtual actors.</summary>
public static class UnitActors
{
    /// <summary>The one method of all three types. It takes a <see cref="UnitCall"/>.</summary>
    public const string Method = "CallAsync";

    public static string TypeOf(UnitKind kind) => $"Swarm{kind}";

    /// <param name="swarm">Tells apart the swarms that share hosts.</param>
    public static string IdOf(string swarm, int number) => $"{swarm}-{number}";
}
