using Mesh.Tool.Conversations;

namespace Mesh.Tool.Tests.Conversations;

public sealed class TypedPathsTests
{
    [Theory]
    [InlineData(@"/a/my\ cat\ \(1\).png ", "/a/my cat (1).png"), InlineData(@"'/a/Jo'\''s cat.png'  ""b c.png""", "/a/Jo's cat.png", "b c.png")]
    [InlineData("file:///a/my%20cat.png", "/a/my cat.png"), InlineData("~/cat.png", "/home/jo/cat.png"), InlineData("at\\ 9\u202fAM.png", "at 9\u202fAM.png"), InlineData(" ")]
    public void Paths_are_read_as_terminals_write_them(string line, params string[] paths) => Assert.Equal(paths, TypedPaths.Of(line, "/home/jo", isWindows: false));

    [Fact]
    public void On_Windows_a_backslash_stays() => Assert.Equal([@"C:\my cat.png", @"C:\b.png"], TypedPaths.Of(@"""C:\my cat.png"" C:\b.png", null, isWindows: true));
}
