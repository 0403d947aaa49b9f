using Mesh.Hub.Names;

namespace Mesh.Hub.Tests;

public sealed class HubNameTests
{
    private static readonly string[] Files =
    [
        "README.md", "imatrix.gguf", "mmproj-Q8_0.gguf", "tiny-Q8_0.gguf", "tiny-q4_k_m.gguf", "tiny-UD-Q2_K_XL.gguf", "tiny.IQ3_XXS.gguf", "tiny-bf16.gguf",
        "Q6_K/tiny-Q6_K-00002-of-00002.gguf", "Q6_K/tiny-Q6_K-00001-of-00002.gguf", "tiny-Q5_K_M-00001-of-00002.gguf",
    ];

    [Theory]
    [InlineData("hf:ada/tiny", "tiny-q4_k_m.gguf")]
    [InlineData("hf:ada/tiny:Q8_0", "tiny-Q8_0.gguf")]
    [InlineData("HF:ada/tiny:q8_0", "tiny-Q8_0.gguf")]
    [InlineData("hf:ada/tiny:iq3_xxs", "tiny.IQ3_XXS.gguf")]
    [InlineData("hf:ada/tiny:BF16", "tiny-bf16.gguf")]
    [InlineData("hf:ada/tiny:Q2_K_XL", "tiny-UD-Q2_K_XL.gguf")]
    [InlineData("hf:ada/tiny:UD-Q2_K_XL", "tiny-UD-Q2_K_XL.gguf")]
    [InlineData("hf:ada/tiny:Q6_K", "Q6_K/tiny-Q6_K-00001-of-00002.gguf")]
    [InlineData("hf:ada/tiny/Q6_K/tiny-Q6_K-00002-of-00002.gguf", "Q6_K/tiny-Q6_K-00001-of-00002.gguf")]
    [InlineData("hf:ada/tiny/mmproj-Q8_0.gguf", "mmproj-Q8_0.gguf")]
    [InlineData("hf:ada/tiny:Q5_K_M", null)]
    [InlineData("hf:ada/tiny:Q4_K", null)]
    [InlineData("hf:ada/tiny/other.gguf", null)]
    public void A_name_means_one_model(string name, string? path) => Assert.Equal(path, ModelFile.Choose(HubName.Parse(name), ModelFile.In(Files))?.Path);

    [Fact]
    public void Without_the_usual_quantisation_it_is_the_first_file()
    {
        Assert.Equal("b.gguf", ModelFile.Choose(HubName.Parse("hf:ada/tiny"), ModelFile.In(["c.gguf", "b.gguf", "a-mmproj.gguf"]))?.Path);
        Assert.Null(ModelFile.Choose(HubName.Parse("hf:ada/tiny"), ModelFile.In(["model.safetensors"])));
    }

    [Theory]
    [InlineData("", "o-UD-Q4_K_XL.gguf", "MTP/mtp-o-Q8_0.gguf", "mmproj-F16.gguf", "o-UD-Q2_K_XL.gguf")]
    [InlineData("", "o-MXFP4.gguf", "eagle3-o-BF16.gguf", "eagle3-o-Q8_0.gguf", "dspark-o-Q8_0.gguf", "dflash-o-Q4_K_M.gguf")]
    [InlineData("", "o-Q8_0.gguf", "o-BF16.gguf", "o-Q2_K.gguf", "o.mmproj-Q4_K_M.gguf", "._o-Q4_K_M.gguf", "o-DFlash-Q4_K_M.gguf")]
    [InlineData("", "o-MTP-Q4_K_M.gguf", "o-Q8_0.gguf")]
    [InlineData("", "o-DFlash-Q4_K_M.gguf", "o-DFlash-Q8_0.gguf")]
    [InlineData("", "o-Q2_K-imatrix.gguf", "imatrix_o-Q4_K_M.gguf", "o-BF16.imatrix.gguf", "o-F16.gguf")]
    [InlineData("", "smtp-helper.GGUF", "imatrix.gguf", "mtp.gguf")]
    [InlineData(":Q8_0", "o-Q8_0.gguf", "MTP/o-Q8_0-MTP.gguf", "o-MTP-Q8_0.gguf")]
    public void The_model_is_chosen_and_not_what_lies_beside_it(string quantisation, params string[] files) =>
        Assert.Equal(files[0], ModelFile.Choose(HubName.Parse($"hf:ada/o{quantisation}"), ModelFile.In(files))?.Path);

    [Fact]
    public void Every_model_has_a_name_that_means_it()
    {
        var models = ModelFile.In(Files);
        Assert.Equal(8, models.Count);
        Assert.All(models, m => Assert.Same(m, ModelFile.Choose(HubName.Parse(m.NameIn("ada/tiny", models).ToString()), models)));
        Assert.Contains("hf:ada/tiny:Q4_K_M", models.Select(m => m.NameIn("ada/tiny", models).ToString()));
    }

    [Theory]
    [InlineData("hf:"), InlineData("hf:tiny"), InlineData("hf:ada/tiny:"), InlineData("hf:ada/tiny/model.bin"), InlineData("hf:ada/../tiny"), InlineData("hf:ada/ti--ny")]
    [InlineData("hf:ada/tiny/../../x.gguf"), InlineData("hf:ada/tiny//x.gguf"), InlineData("hf:ada/tiny/a\\b.gguf"), InlineData("hf:ada/tiny/.x.gguf"), InlineData("hf:ada/tiny\n")]
    [InlineData("hf:ada/tiny/C:x.gguf"), InlineData("")]
    public void A_wrong_name_is_refused_with_what_is_right(string name)
    {
        var refused = Assert.Throws<HubException>(() => HubName.Parse(name));
        Assert.Equal(HubFault.Wrong, refused.Fault);
        Assert.Contains("hf:OWNER/REPO:QUANT", refused.Message);
    }

    [Fact]
    public void Who_forgot_the_beginning_is_told() => Assert.Contains("Did you mean 'hf:ada/tiny'?", Assert.Throws<HubException>(() => HubName.Parse("ada/tiny")).Message);
}
