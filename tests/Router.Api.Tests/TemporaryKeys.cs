using Mesh.Platform.Keys;

namespace Router.Api.Tests;

/// <summary>A file of API keys that holds one, of an admin's unless it is said otherwise.</summary>
internal sealed class TemporaryKeys : IDisposable
{
    public TemporaryKeys(ApiKeyRole role = ApiKeyRole.Admin) => Key = new ApiKeyFile(File).Add("client", role);

    public string File { get; } = Path.Combine(Path.GetTempPath(), $"mesh-keys-{Guid.NewGuid():n}");
    public string Key { get; }

    public void Dispose() => System.IO.File.Delete(File);
}
