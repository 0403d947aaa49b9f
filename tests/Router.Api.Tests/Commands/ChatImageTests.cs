using Mesh.Contracts.Images;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Router.Api.Tests.Console;
using static Router.Api.Tests.Console.RecordedChats;

namespace Router.Api.Tests.Commands;

/// <summary>What <c>mesh chat</c> sends for images.</summary>
public sealed class ChatImageTests : IAsyncLifetime
{
    private static readonly string Png = UrlOf("plain.png", "png"), Jpeg = UrlOf("plain.jpg", "jpeg");
    private readonly RecordedChats _chats = new();
    private readonly TemporaryFolder _folder = new();
    private RouterHost _router = null!;

    public async Task InitializeAsync() => _router = await RouterHost.StartAsync(null, null, _chats.Map);

    public async Task DisposeAsync()
    {
        await _router.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task The_images_of_the_options_come_before_the_prompt()
    {
        var ran = await RunAsync("", "chat", "--image", FileOf("plain.png"), "beta", "--image", FileOf("plain.jpg"), "Compare", "these");
        Assert.Equal(new(ExitCode.Ok, "A cat.\n", ""), ran);
        Assert.Equal([Png, Jpeg, "Compare these"], Assert.Single(_chats.Requests));
    }

    [Fact]
    public async Task Images_stay_in_their_turns_until_the_conversation_is_cleared()
    {
        var path = Path.Combine(_folder.Path, "Jo's cat.png");
        File.Copy(FileOf("plain.jpg"), path);
        var ran = await RunAsync($"one\r/image {path}\rtwo\rthree\r/image \"{path}\"\r/clear\rfour\r", "chat", "--image", FileOf("plain.png"));
        Assert.Equal([[Png, "one", "A cat.", Jpeg, "two", "A cat.", "three"], ["four"]], _chats.Requests.Skip(2));
        Assert.Contains("Attached Jo's cat.png", ran.Error);
    }

    [Fact]
    public async Task After_a_wrong_file_nothing_is_attached_and_the_conversation_goes_on()
    {
        var ran = await RunAsync($"/image\r/image \"{FileOf("plain.png")}\" [none].png\r/image https://localhost/cat.png\rHi\r", "chat");
        Assert.Matches(@"(?s)Name the image.*no file '\[none].png'.*not a URL", ran.Error);
        Assert.Equal(["Hi"], Assert.Single(_chats.Requests));
    }

    [Theory]
    [InlineData("chat", "cat.heic", "HEIC"), InlineData("run", "cat.heic", "HEIC"), InlineData("chat", "", "folder"), InlineData("chat", "no/cat.png", "There is no file")]
    public async Task A_wrong_file_is_refused_before_the_model_is_looked_for(string verb, string name, string cause)
    {
        File.WriteAllText(Path.Combine(_folder.Path, "cat.heic"), "\0\0\0\u0010ftypheic\0\0\0\0");
        var ran = await RunAsync("", verb, "./none.gguf", "--image", Path.Combine(_folder.Path, name), "Hi");
        Assert.Equal(ExitCode.Usage, ran.Code);
        Assert.Contains(cause, ran.Error);
    }

    [Fact]
    public async Task One_image_too_many_is_refused_in_a_message_and_drops_the_oldest_turn_of_a_conversation()
    {
        var attach = $"/image {FileOf("plain.jpg")}\r";
        var ran = await RunAsync($"{attach}one\r{attach}two\r", ["chat", .. Enumerable.Repeat($"--image={FileOf("plain.png")}", ImageLimits.Count)]);
        Assert.Matches("(?s)Attach fewer.*Dropped the oldest turn", ran.Error);
        Assert.Equal([Jpeg, "two"], _chats.Requests.Last());
    }

    private Task<Ran> RunAsync(string keys, params string[] arguments) =>
        new CommandLine(_router.Address.ToString(), "") { Streams = new ScriptedStreams(keys) }.RunAsync(arguments);
}
