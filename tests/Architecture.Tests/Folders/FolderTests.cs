namespace Architecture.Tests.Folders;

public sealed class FolderTests
{
    /// <summary>Projects that still have a cycle. This list only shrinks.</summary>
    private static readonly string[] Excepted =
    [
        "Mesh.Governance",
        "Mesh.Governance.Http",
        "Mesh.Hub",
        "Mesh.Simulation",
        "Mesh.Swarm",
    ];

    public static TheoryData<string> Product => [.. Repository.Projects.Where(p => p.Layer is not ("tests" or "bench" or "compat")).Select(p => p.Name)];

    [Theory, MemberData(nameof(Product))]
    public void The_folders_of_a_project_form_no_cycle(string project)
    {
        var cycles = FolderCycles.Find(ProjectSource.Of(project).Uses);
        if (Excepted.Contains(project))
            Assert.True(cycles.Count > 0, $"{project} has no cycle any more. Take it off the list of exceptions.");
        else
            Assert.True(cycles.Count == 0, $"Folders of {project} use each other:\n{string.Join('\n', cycles)}");
    }

    [Fact]
    public void A_command_lives_in_the_folder_of_its_feature() => Assert.DoesNotContain(
        ProjectSource.Of("mesh").Uses, use => use.To.Split('/').Any(folder => folder is "Verbs" or "Commands"));

    [Fact]
    public void Every_excepted_project_exists() => Assert.All(Excepted, name => Assert.Contains(Repository.Projects, p => p.Name == name));

    [Theory, MemberData(nameof(Product))]
    public void A_namespace_follows_its_folder(string project)
    {
        var wrong = ProjectSource.Of(project).WrongNamespaces.ToArray();
        Assert.True(wrong.Length == 0, string.Join('\n', wrong));
    }
}
