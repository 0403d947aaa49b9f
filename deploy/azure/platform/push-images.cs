// azd runs this after the layer `platform`. It builds the images, pushes them to the new registry, and tells the next layer their tag.
// It needs only azd and the .NET SDK: no Docker, no az and no shell.
#:property PublishAot=false

using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;

try
{
    var registry = Setting("MESH_REGISTRY");
    // A new tag makes new revisions, which also read the vault again.
    var tag = DateTime.UtcNow.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
    List<string[]> images = [["Router.Api"], ["Expert.Worker"], ["Governance.Workflows"], ["SelfPrompt.Agent"]];
    if (Setting("MESH_GPU") != "none")
        images.Add(["Expert.Worker", "-p:MeshGpu=cuda", "-r", "linux-x64", "--self-contained"]);

    foreach (var image in images)
    {
        Console.WriteLine($"Building {string.Join(' ', image)} for {registry}");
        // Container Apps runs only linux-x64, whatever this machine is.
        var publish = Command("dotnet",
        [
            "publish", .. image, "-t:PublishContainer", "-p:ContainerRuntimeIdentifier=linux-x64",
            $"-p:ContainerRegistry={registry}", $"-p:ContainerImageTag={tag}",
        ]);
        // Only for the push: the registries of the base images must not get the password.
        publish.Environment["DOTNET_CONTAINER_PUSH_REGISTRY_UNAME"] = $"{Guid.Empty}";
        publish.Environment["DOTNET_CONTAINER_PUSH_REGISTRY_PWORD"] = await PasswordAsync(registry);
        await RunAsync(publish);
    }
    await RunAsync(Command("azd", ["env", "set", "MESH_IMAGE_TAG", tag, "--environment", Setting("AZURE_ENV_NAME")]));
    return 0;
}
catch (Exception fault) when (fault is InvalidOperationException or HttpRequestException or TaskCanceledException or Win32Exception)
{
    Console.Error.WriteLine($"The images were not pushed. {fault.Message}");
    return 1;
}

static string Setting(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value
    ? value : throw new InvalidOperationException($"{name} is not set. Run `azd up`, which starts this program.");

// The registry trades azd's sign-in for a password that expires.
static async Task<string> PasswordAsync(string registry)
{
    var signIn = Command("azd", ["auth", "token", "--output", "json"]);
    signIn.RedirectStandardOutput = true;
    var token = $"{JsonNode.Parse(await RunAsync(signIn))?["token"]}";
    using var http = new HttpClient();
    using var form = new FormUrlEncodedContent([new("grant_type", "access_token"), new("service", registry), new("access_token", token)]);
    using var answer = await http.PostAsync(new Uri($"https://{registry}/oauth2/exchange"), form);
    return answer.IsSuccessStatusCode
        ? $"{JsonNode.Parse(await answer.Content.ReadAsStringAsync())?["refresh_token"]}"
        : throw new InvalidOperationException($"{registry} refused the sign-in with {(int)answer.StatusCode}. Run `azd auth login`.");
}

static ProcessStartInfo Command(string program, string[] arguments) => new(program, arguments)
{
    WorkingDirectory = Path.GetFullPath(Path.Combine($"{AppContext.GetData("EntryPointFileDirectoryPath")}", "..", "..", "..")),
};

static async Task<string> RunAsync(ProcessStartInfo command)
{
    using var process = Process.Start(command)!;
    var output = command.RedirectStandardOutput ? await process.StandardOutput.ReadToEndAsync() : "";
    await process.WaitForExitAsync();
    return process.ExitCode == 0
        ? output : throw new InvalidOperationException($"`{command.FileName} {string.Join(' ', command.ArgumentList)}` failed.");
}
