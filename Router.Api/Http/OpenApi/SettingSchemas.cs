using System.Globalization;
using Mesh.Ensemble;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Router.Api.Http.OpenApi;

/// <summary>Fields for the settings of the token loop, where the API has them: in a request's <c>mesh</c>, and in the mesh's status.</summary>
internal static class SettingSchemas
{
    public static Task AddAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        var type = context.JsonTypeInfo.Type;
        if (type == typeof(MeshRequest))
            Add(schema, EnsembleSetting.All.Where(s => s.Scope != SettingScope.Router));
        else if (type == typeof(EnsembleOptions))
            Add(schema, EnsembleSetting.All);
        return Task.CompletedTask;
    }

    private static void Add(OpenApiSchema schema, IEnumerable<EnsembleSetting> settings)
    {
        schema.Type = JsonSchemaType.Object;
        schema.Properties ??= new Dictionary<string, IOpenApiSchema>();
        foreach (var setting in settings)
            schema.Properties[setting.Name] = Of(setting);
    }

    private static OpenApiSchema Of(EnsembleSetting setting)
    {
        var schema = new OpenApiSchema { Description = setting.Help };
        if (setting.Kind == SettingKind.Name)
            (schema.Type, schema.Enum) = (JsonSchemaType.String, [.. setting.Choices.Select(c => (System.Text.Json.Nodes.JsonNode)c)]);
        else if (setting.Kind == SettingKind.Flag)
            schema.Type = JsonSchemaType.Boolean;
        else
        {
            schema.Type = setting.Kind == SettingKind.Integer ? JsonSchemaType.Integer : JsonSchemaType.Number;
            (schema.Minimum, schema.Maximum) = (Text(setting.Least), Text(setting.Most));
        }
        return schema;
    }

    /// <summary>Null for what is no bound.</summary>
    private static string? Text(double bound) => bound is int.MaxValue or double.MaxValue ? null : bound.ToString(CultureInfo.InvariantCulture);
}
