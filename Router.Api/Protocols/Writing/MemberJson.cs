using System.Text.Json;
using Mesh.Pools;

namespace Router.Api.Protocols.Writing;

/// <summary>The fields of a model's details that say who answers for the default ensemble.</summary>
internal static class MemberJson
{
    /// <summary>Of each list. <c>GET /mesh/experts</c> has the roles of all experts, in pages.</summary>
    private const int MaxListed = 256;

    public static void Write(Utf8JsonWriter json, ServedModel model, ModelDirectory models)
    {
        if (model is not { Expert: null, Name: ModelDirectory.Mixture })
            return;
        var reports = models.ReportRoles().All.ToLookup(report => report.IsMember);
        json.WritePropertyName("members"u8);
        JsonSerializer.Serialize(json, reports[true].Take(MaxListed));
        json.WritePropertyName("left_out"u8);
        JsonSerializer.Serialize(json, reports[false].Take(MaxListed));
    }
}
