using System.Text;
using System.Text.Json.Nodes;
using Mesh.Platform.Catalog;

namespace Mesh.Pages;

/// <summary>What each short name means, as a module: the page needs the file for an expert's id and for a proposal.</summary>
public static class ShortNamesModule
{
    public const string Name = "models/short-names.js";

    public static byte[] Write() => Encoding.UTF8.GetBytes(
        $"export const shortNames = new Map({new JsonArray([.. SuggestedModel.All.Select(model => new JsonArray(model.Name, model.Source))]).ToJsonString()});\n");
}
