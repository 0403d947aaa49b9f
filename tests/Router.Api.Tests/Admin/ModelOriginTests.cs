using Mesh.Features.Status;

namespace Router.Api.Tests.Admin;

public sealed class ModelOriginTests
{
    [Theory]
    [InlineData("/srv/models/code.gguf", "code.gguf")]
    [InlineData(@"C:\models\code.gguf", "code.gguf")]
    [InlineData("/home/me/hub/models--Qwen--Qwen2.5-1.5B-Instruct-GGUF/snapshots/91ca/q4_k_m.gguf", "hf:Qwen/Qwen2.5-1.5B-Instruct-GGUF/q4_k_m.gguf")]
    [InlineData(@"D:\hub\models--a--b\snapshots\91ca\Q8_0\part.gguf", "hf:a/b/Q8_0/part.gguf")]
    [InlineData("hf:a/b:Q8_0", "hf:a/b:Q8_0")]
    [InlineData("/home/ada/.ollama/models/blobs/sha256-0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", "ollama:heron:4b")]
    public void A_model_is_named_as_people_know_it(string path, string source) => Assert.Equal(source, ModelOrigin.Of(path, "heron:4b"));

    [Theory]
    [InlineData("The folder '/home/Ada L/.cache/cuda13' lacks the library.", "The folder 'cuda13' lacks the library.")]
    [InlineData(@"C:\Users\ada\ggml.dll does not load: /usr/lib/libz.so is old.", "ggml.dll does not load: libz.so is old.")]
    [InlineData("https://registry.example/a/b gave 2 MB/s.", "https://registry.example/a/b gave 2 MB/s.")]
    public void A_workers_message_loses_its_folders(string message, string told) => Assert.Equal(told, ModelOrigin.WithoutFolders(message));
}
