using System.Text;
using System.Text.Json.Nodes;
using Mesh.Ensemble;

namespace Mesh.Pages;

/// <summary>The settings that people govern, as a module for the form of a proposal: name, label, help, and what a field takes.</summary>
public static class SettingsModule
{
    public const string Name = "governance/settings.js";

    public static byte[] Write() => Encoding.UTF8.GetBytes($"export const settings = {new JsonArray([.. EnsembleSetting.Governed.Select(Describe)]).ToJsonString()};\n");

    private static JsonObject Describe(EnsembleSetting setting)
    {
        var described = new JsonObject { ["id"] = setting.Name, ["label"] = setting.Label, ["help"] = setting.Help };
        if (setting.Kind == SettingKind.Name)
            described["options"] = new JsonArray([.. setting.Choices.Select(c => JsonValue.Create(c))]);
        else
            described["number"] = new JsonObject { ["min"] = setting.Least, ["max"] = setting.Most, ["step"] = setting.Kind == SettingKind.Integer ? 1 : "any" };
        return described;
    }
}
