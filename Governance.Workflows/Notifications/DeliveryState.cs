using System.Text.Json;
using Mesh.Platform.Files;

namespace Governance.Workflows.Notifications;

/// <summary>How far one receiver has been told; format 28. All but batches follows from the ledger. Times are unix ms.</summary>
/// <param name="Since">When the receiver was set. It hears of nothing earlier.</param>
/// <param name="Cursor">The messages of all entries before this index are settled.</param>
/// <param name="Settled">Ids of delivered or dropped messages that the cursor does not cover: later ones, and reminders of open proposals.</param>
/// <param name="NotBefore">From the receiver's <c>Retry-After</c>.</param>
/// <param name="IsDisabled">It has answered 410.</param>
internal sealed record DeliveryState(long Since, long Cursor, string[] Settled, long NotBefore = 0, bool IsDisabled = false)
{
    private static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    public BatchQueue Batches { get; init; } = new([], []);

    /// <returns>Null: there is no such file.</returns>
    /// <exception cref="JsonException">It is damaged.</exception>
    public static DeliveryState? Read(string path) => File.Exists(path) ? JsonSerializer.Deserialize<DeliveryState>(File.ReadAllBytes(path), Json) : null;

    public void Write(string path) => DurableFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(this, Json));
}
