using Mesh.Hosting.Starting;
using Mesh.Testing;

namespace Mesh.Hosting.Tests.Starting;

public sealed class ArgumentsTests
{
    [Theory]
    [InlineData("model.gguf", "--Mesh:Models=model.gguf")]
    [InlineData("--models model.gguf --verbose", "--Mesh:Verbose=true --Mesh:Models=model.gguf")]
    [InlineData("--verbose a=b.gguf hf:a/b:Q4 --model=ollama: -m preset:smollm2", "--Mesh:Verbose=true --Mesh:Models=a=b.gguf;hf:a/b:Q4;ollama:;preset:smollm2")]
    [InlineData("/models/big --Mesh:Models a.gguf my_model.gguf", "--Mesh:Models=a.gguf;/models/big;my_model.gguf")]
    [InlineData("--Mesh__Port 9000 /Mesh:Data /a/b Mesh:GateFile=x/gate.json", "--Mesh:Port=9000 --Mesh:Data=/a/b --Mesh:GateFile=x/gate.json")]
    [InlineData("--mesh:apps:router=http://a --Logging:LogLevel:Mesh.Hub=Debug --urls x", "--mesh:apps:router=http://a --Logging:LogLevel:Mesh.Hub=Debug --urls=x")]
    [InlineData("--host :: --port=9 --cert a --cert-key b", "--Mesh:Host=:: --Mesh:Port=9 --Mesh:CertificateFile=a --Mesh:CertificateKeyFile=b")]
    [InlineData("--lan server:localhost:11434 --port 1 --Mesh:Port=2", "--Mesh:Lan=true --Mesh:Port=1 --Mesh:Port=2 --Mesh:Models=server:localhost:11434")]
    [InlineData("--lan=false --Mesh:GateFile= --port 1 --port 2 @a.gguf", "--Mesh:Lan=false --Mesh:GateFile= --Mesh:Port=1 --Mesh:Port=2 --Mesh:Models=@a.gguf")]
    [InlineData("--Mesh:Data=/a=b --Mesh:Data c --operation publish", "--Mesh:Data=/a=b --Mesh:Data=c --operation=publish")]
    public void Models_and_settings_are_understood_in_every_form(string words, string settings) => Assert.Equal(settings, string.Join(' ', Arguments.Read(words.Split(' '))));

    [Theory]
    [InlineData("--data folder", "Unknown option '--data'. Did you mean --Mesh:Data=VALUE?")]
    [InlineData("--host --port 9000", "--host has no value.")]
    [InlineData("--Mesh:Model=a.gguf", "Unknown setting 'Mesh:Model'. Did you mean --Mesh:Models=VALUE?")]
    [InlineData("--Mesh:MaxContext=9", "Did you mean --Mesh:Inference:MaxContext=VALUE?")]
    [InlineData("-x", "Unknown option '-x'.")]
    [InlineData("--models", "--models has no value.")]
    [InlineData("-m a.gguf -m", "-m has no value.")]
    [InlineData("--Mesh:Port --verbose", "--Mesh:Port has no value.")]
    [InlineData("start", "'start' is no file, folder or setting.")]
    [InlineData("llama3:8b", "'llama3:8b' is no file, folder or setting.")]
    public void Any_other_word_is_refused(string words, string message) =>
        Assert.Contains(message, Assert.Throws<StartException>(() => Arguments.Read(words.Split(' '))).Message);

    [Fact]
    public void Every_released_setting_is_known()
    {
        var released = File.ReadLines(Path.Combine(Checkout.Root, "tests", "released", "settings.txt")).Where(line => line.StartsWith("Mesh", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(released);
        var sections = released.Where(name => released.Exists(other => other.StartsWith($"{name}__", StringComparison.Ordinal)));
        Assert.All(released.Except(sections), name => Arguments.Read([$"--{name.Split(' ')[0]}=1"]));
    }
}
