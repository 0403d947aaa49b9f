using System.Security.Cryptography;
using System.Text.Json;
using Mesh.Governance.Http.Certificates;
using Mesh.Governance.Http.Joining;
using Mesh.Ledger.Signing;

namespace Mesh.Joining.Dialling;

/// <summary>Asks a mesh to invite this machine. The invitation's private key is made here and never leaves.</summary>
public static class Knocker
{
    private const int MaxFailures = 20;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Knocks once. A second knock would give a relay a second guess that nobody sees.</summary>
    /// <param name="show">Gets the six digits.</param>
    /// <exception cref="JoinRefusedException">The mesh refuses, or nobody confirms in time.</exception>
    /// <exception cref="HttpRequestException">The gateway is gone, or does not answer as one.</exception>
    public static async Task<JoinToken> PairAsync(ProvedGateway gateway, string machine, Action<string> show, TimeProvider time, CancellationToken cancellationToken)
    {
        var (seed, nonce) = (RandomNumberGenerator.GetBytes(32), PairingDigits.NewNonce());
        using var key = SigningKey.FromSeed(machine, seed);
        using var noCertificate = new TlsIdentity("");
        using var client = new GatewayClient(gateway.Address, new(gateway.Mesh, gateway.Authority), noCertificate, new(time));
        var knock = new KnockRequest(machine, key.Verifier.Text, PairingDigits.CommitmentOf(machine, key.Verifier.Text, nonce));
        var began = time.GetTimestamp();
        // Only this first nonce counts: the mesh chose it before it knew the machine's.
        var meshNonce = (await SendAsync(client, knock, cancellationToken)).Nonce;
        var answer = await PollAsync();
        show(PairingDigits.Of(gateway.Mesh, gateway.Authority, machine, knock.Key, nonce, meshNonce));
        while (answer.Invitation is null)
        {
            await Task.Delay(PollInterval, time, cancellationToken);
            answer = await PollAsync();
        }
        // The other gateways are named with the machine's certificate.
        return new(gateway.Mesh, machine, gateway.Authority, answer.Invitation, seed, [gateway.Address]);

        async Task<KnockAnswer> PollAsync()
        {
            for (var failures = 0; time.GetElapsedTime(began) < PairingDigits.Validity; failures++)
                try
                {
                    return await SendAsync(client, knock with { Nonce = nonce }, cancellationToken);
                }
                catch (HttpRequestException) when (failures < MaxFailures)
                {
                    await Task.Delay(PollInterval, time, cancellationToken);
                }
            throw new JoinRefusedException($"No admin confirmed this machine within {PairingDigits.Validity.TotalMinutes:0} minutes. Run `mesh join` again.");
        }
    }

    /// <summary>Frees the name of a machine that has left.</summary>
    /// <param name="note">Its signed resignation.</param>
    /// <returns>Whether the mesh has removed it.</returns>
    public static async Task<bool> ResignAsync(ProvedGateway gateway, string note, TimeProvider time, CancellationToken cancellationToken)
    {
        using var noCertificate = new TlsIdentity("");
        using var client = new GatewayClient(gateway.Address, new(gateway.Mesh, gateway.Authority), noCertificate, new(time));
        try
        {
            var answer = await client.PostAsync("pairing/resignations", note, cancellationToken);
            return answer.Deserialize(PairingJson.Default.ResignationAnswer) is { Removed: true };
        }
        catch (Exception fault) when (fault is JoinRefusedException or HttpRequestException or JsonException)
        {
            return false;
        }
    }

    private static async Task<KnockAnswer> SendAsync(GatewayClient client, KnockRequest knock, CancellationToken cancellationToken)
    {
        try
        {
            var json = await client.PostAsync("knocks", JsonSerializer.Serialize(knock, PairingJson.Default.KnockRequest), cancellationToken);
            return json.Deserialize(PairingJson.Default.KnockAnswer) is { } answer && IsHash(answer.Nonce) && (answer.Invitation is null || IsHash(answer.Invitation))
                ? answer
                : throw new JsonException();
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException)
        {
            throw new HttpRequestException($"{client.Address} does not answer as a gateway does.", fault);
        }
    }

    private static bool IsHash(string text) => text.Length == 64 && text.All(char.IsAsciiHexDigitLower);
}
